// A token ring over UDP. Wrong: the token moves on after a fixed time, not after the release.
const socket = require("dgram").createSocket("udp4");
const portas = process.env.PEERS.split(",").map((peer) => Number(peer.split(":")[1]));
const eu = Number(process.env.NODE_NUMBER);
let quer = false;

function passar() {
    socket.send("TOKEN", portas[eu % portas.length], "127.0.0.1");
}

socket.on("message", () => {
    if (quer) {
        quer = false;
        console.log(JSON.stringify({ type: "enter" }));
    }
    setTimeout(passar, 2);
});
socket.bind(Number(process.env.PORT), () => eu === 1 && setTimeout(passar, 1000));
require("readline")
    .createInterface({ input: process.stdin })
    .on("line", (linha) => (quer = JSON.parse(linha).type === "acquire"));
