/* The messages between the user interface and its web workers, and the types that they contain. */

/** Files by their absolute paths. */
type FileMap = Map<string, Uint8Array>;

/** One call of the engine. */
interface Job {
  /** An entry point of port/imports.h, which also describes its words. */
  entry: "run" | "play" | "takeOver";
  arguments: string[];
  /** The student's files and the saved run. They replace those of the job before. */
  files: FileMap;
  isPortuguese: boolean;
  wantsPoints: boolean;
  processors: number;
}

/** A copy of a running engine, which continues with a task in another web worker. */
interface Fork {
  memory: ArrayBuffer;
  stackPointer: number;
  task: number;
  context: number;
  files: FileMap;
}

/** The end of a job or of a fork. */
interface Ending {
  /** The exit status of `lab try`. */
  status: number;
  output: string;
  errors: string;
  /** What a fork's task has returned. */
  result: Uint8Array;
}

type ToWorker =
  | { kind: "start"; assets: Record<string, string>; files: FileMap }
  | { kind: "job"; job: Job }
  | { kind: "fork"; fork: Fork }
  | { kind: "joined"; result: Uint8Array }
  | { kind: "cancel" };

type FromWorker =
  | { kind: "ready" }
  | { kind: "alive" }
  | { kind: "crashed"; reason: string }
  | { kind: "ended"; ending: Ending }
  | { kind: "cancelled" }
  | { kind: "fork"; fork: Fork }
  | { kind: "cancelFork" }
  | News;

/** What a job reports while it runs. port/run.c and port/play.c write the last four. */
type News =
  | { kind: "progress"; events: number }
  | { kind: "savedRun"; path: string; content: Uint8Array }
  | { kind: "repetition"; story: Story }
  | { kind: "scene"; text: string }
  | Verdict
  | Play;

interface Verdict {
  kind: "verdict";
  file: string;
  passes: boolean;
  /** Missing if the teacher has set other points. */
  points?: Points;
  /** One on each line. */
  remarks: string;
  levels: Level[];
  /** The index of the level that `story` fails, or -1. */
  storyLevel: number;
  story?: Story;
  /** After a pass, a passing run. Then `story` can only be that of a challenge. */
  example?: Story;
}

/** The state at the end of a scene. */
interface Play {
  kind: "play";
  /** For each step of the scene that was possible, the number of the run's steps until its end. */
  ends: number[];
  /** Why the next step of the scene was not possible; or empty. */
  notice: string;
  isBeyondLevel: boolean;
  isCalm: boolean;
  /** The calm ending or a node's error has ended the run. */
  hasEnded: boolean;
  /** The nodes owe progress, and nothing is left that could bring it. */
  isStuck: boolean;
  /** The number of the run's steps. */
  steps: number;
  /** If the step of "until" lies inside a step of the scene: a scene that ends exactly there. */
  singleSteps?: string;
  /** The level loses messages. */
  loses: boolean;
  /** A step of a scene for each message that the job has moved after the scene. They share one item of `ends`. */
  added: string[];
  beginnings: { level: string; title: string; nodes: number; settings: string }[];
  level: string;
  givens: string[];
  hasDistinctGivens: boolean;
  /** The node's file, and then those that it needs. */
  files: string[];
  cards: Card[];
  /** Those of no node. */
  moves: Move[];
  broken: { key: string; title: string }[];
  story: Story;
}

interface Card {
  name: string;
  isDown: boolean;
  /** An error in the student's code has ended the run at this node. */
  hasFailed: boolean;
  isCutOff: boolean;
  /** An index of `givens`. */
  given: number;
  messages: {
    /** It identifies the message in this run. */
    number: number;
    from: string;
    text: string;
    /** HTML, with all fields. */
    label: string;
    hasArrived: boolean;
    /** Why it cannot arrive now. */
    obstacle?: "hasEnded" | "receiverDown" | "acrossPartition" | "behindOlder" | "tooLate";
  }[];
  /** The last ones, oldest first. */
  outputs: string[];
  moves: Move[];
}

interface Move {
  kind:
    "timer" | "request" | "crash" | "restart" | "cut" | "reconnect" | "wait" | "lull" | "calm" | "calmApart";
  /** The timer's name, the request, the length of the lull, or the level's number of crashes. */
  label: string;
  /** Of a scene. A move that the level does not allow now has an obstacle instead. */
  step?: string;
  obstacle?: "noCrashLeft" | "isSpared" | "lastNode" | "noRestart" | "noRequest" | "timerNotDue";
}

interface Level {
  key: string;
  title: string;
  outcome: "untried" | "passes" | "passesSoFar" | "fails";
  /** Follows the title, such as " (needs queue)". */
  remark: string;
  points?: Points;
  isChallenge: boolean;
  runs: number;
  /** The titles of guarantees. */
  broken: string[];
}

interface Points {
  earned: number;
  most: number;
}

interface Story {
  headline: string;
  fails: boolean;
  /** The key of its level. */
  level: string;
  isChallenge: boolean;
  nodes: number;
  /** With it, the engine can repeat a run of the search. */
  trace: string;
  /** HTML and CSS from lab/base/diagram, which escapes all texts. */
  diagram: string;
  style: string;
  lines: StoryLine[];
  /** The steps after the last line. */
  rest: Change;
}

interface StoryLine {
  kind: "step" | "detail" | "omission" | "remark";
  text: string;
  number: string;
  time: string;
  node?: string;
  /** Of a step or an omission: the steps without a line since the last one, and then its own. */
  before?: Change;
  during?: Change;
  /** The number of the run's steps until the end of this line. */
  end?: number;
  /** Of a step or an omission. A huge diagram lacks its first rows. */
  slot?: Slot;
}

/** An empty row of the diagram, for a line of the story. */
interface Slot {
  /** Of its element. */
  id: string;
  /** The class that colours the arrow of this row. */
  colour: string;
  /** The verdict speaks of this step. */
  isCited: boolean;
}

interface Change {
  effects: Effect[];
  /** The nodes that got an event, after the last one. */
  nodes: Record<string, Description | null>;
}

interface Effect {
  kind: "start" | "crash" | "save" | "set" | "cancel";
  node: string;
  name: string;
  value: string;
}

interface Description {
  /** Names, and their values as the language prints them. */
  variables: [string, string][];
  /** The method for the last event, if the solution defines it. */
  handler: { file: string; first: number; last: number } | null;
  /** The lines that ran for that event: a file and a number. */
  lines: [string, number][];
}

/** A checker, or a host of nodes, inside a web worker. */
interface Program {
  /** Answers each line. Throws if the program has ended. */
  ask(lines: string, recordsLines: boolean): string | Promise<string>;
  /** The JSON of a Description; undefined if the program has no such node. */
  describe(node: string): string | undefined;
  stop(): void;
}

declare module "*.py" {
  const source: string;
  export default source;
}

declare module "pyodide/pyodide.asm.mjs";
declare module "pyodide/pyodide-lock.json";
