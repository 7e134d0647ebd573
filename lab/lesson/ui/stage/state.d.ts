/* What the stage draws. It knows no algorithm: the lesson and the tab "Play" describe their runs like this. */

interface StageState {
  /** Nothing moves from one run into another. */
  run: number;
  /** The messages of a channel form one bundle. Otherwise each has its own place. */
  hasBundles?: boolean;
  processes: StageProcess[];
  /** Oldest first. */
  messages: StageMessage[];
  outlines?: Outline[];
  /** The messages that have gone without arriving. */
  lost?: string[];
  /** The message that is about to be delivered. */
  next?: string;
}

/** A line around the cards of neighbouring nodes, or around the network above them. */
interface Outline {
  /** Also its class. */
  key: string;
  /** The indexes of its first and its last node. */
  first: number;
  last: number;
  label?: string;
  detail?: string;
  tone?: number;
}

/** A message, or a cell on a card. A cell with the id of a message continues that message's path. */
interface Token {
  id: string;
  label: string;
  /** Precedes the label, such as "#2". */
  tag?: string;
  detail?: string;
  /** From 1; without one, the token is grey. */
  tone?: number;
  look?: "hollow" | "gap" | "note" | "gone";
}

/** A write, and a place for the vote of each node. The votes fill them in the order of their arrival. */
interface Tally {
  write: Token;
  /** A vote with the id of a message continues that message's path. */
  votes: { id: string; from: string }[];
  places: number;
  /** The number of votes that is enough. */
  majority: number;
  status: string;
  /** The last move has completed its majority. */
  isFresh?: boolean;
}

interface StageMessage extends Token {
  from: string;
  to: string;
  /** What it says in full, and where it goes. */
  whole: string;
  /** `detail` before it was shortened. */
  allDetails?: string;
  /** Its index among the places of its channel. A message without a place needs no click. */
  place?: number;
  /** Why a click cannot move it now. */
  obstacle?: string;
}

interface StageProcess {
  id: string;
  name: string;
  /** Without it, the process stands in the row of the nodes. */
  position?: "above" | "below";
  /** The index of the node that it stands below. Without it, the clients begin at the left. */
  column?: number;
  /** The receivers of its channels. */
  to: string[];
  /** The least number of places in each of them. */
  places?: number;
  role?: string;
  /** A line below the name. */
  note?: string;
  leads?: boolean;
  isDown?: boolean;
  isCutOff?: boolean;
  mood?: "good" | "bad";
  /** One for each key. */
  values?: StageValue[];
  lines?: { name: string; cells: Token[] }[];
  tallies?: { name: string; rows: Tally[] };
  /** It stands between the door and the card. */
  queue?: { name: string; cells: Token[] };
  facts?: Fact[];
  actions?: StageAction[];
  choice?: { label: string; options: string[]; chosen: number; choose: (index: number) => void };
}

/** The large text of a card, such as "x = A". */
interface StageValue {
  label: string;
  tone?: number;
  isLost?: boolean;
}

/** A named text on a card, such as a variable. */
interface Fact {
  name: string;
  text: string;
  isChanged?: boolean;
  /** It is no variable. */
  isAside?: boolean;
}

interface StageAction {
  /** An action with the same key takes this one's button, and so its focus. */
  key: string;
  label: string;
  /** A class of the button. */
  look?: string;
  /** Why it is not possible now. */
  obstacle?: string;
  perform?: () => void;
}
