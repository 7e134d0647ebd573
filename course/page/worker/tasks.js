/* Waits for the next turn of the event loop. setTimeout would wait for milliseconds, and for a second in a
 * hidden tab. */

const channel = new MessageChannel();

/** @type {(() => void)[]} */
const waiting = [];

channel.port1.onmessage = () => waiting.shift()?.();

/** @returns {Promise<void>} */
export function nextTask() {
  return new Promise((resolve) => {
    waiting.push(resolve);
    channel.port2.postMessage(null);
  });
}
