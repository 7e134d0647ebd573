"use strict";

/* The page's own texts: [English, Portuguese]. Scenes and the judge bring theirs in both languages. */
const WORDS = {
  /* cards */
  starting: ["starting", "iniciando"],
  killed: ["✕ down", "✕ fora do ar"],
  crashed: ["✕ down: it crashed", "✕ fora do ar: caiu"],
  leads: ["★ leader", "★ líder"],
  primary: ["★ primary", "★ primário"],
  cutOff: ["✂ cut off", "✂ isolado"],
  transit: ["in transit", "em trânsito"],
  queued: ["waits in the broker", "espera no broker"],
  delivered: ["delivered", "entregues"],
  numbered: ["numbered", "numerados"],
  stored: ["stored", "gravadas"],
  heldBack: ["hold-back queue", "fila de retenção"],
  more: ["and {0} more", "e mais {0}"],
  earlierRows: ["↑ {0} more", "↑ mais {0}"],
  recovered: ["recovered up to #{0}", "recuperou até o #{0}"],
  restored: ["recovered up to the {0}", "recuperou até o {0}"],
  wants: ["client waits", "cliente espera"],
  read: ["client read", "cliente leu"],
  refused: ["refused", "recusado"],
  copy: ["copy", "cópia"],
  waiting: ["waits for OK…", "espera o OK…"],
  ok: ["✓ OK", "✓ OK"],
  error: ["✗ refused", "✗ recusado"],
  post: ["{0} post", "{0} post"],
  posts: ["{0} posts", "{0} posts"],
  lastNumber: ["last number", "último número"],

  /* a replica that is behind */
  lacksWrite: ["lacks a write", "falta uma escrita"],
  isDown: ["{0} is down.", "{0} está fora do ar."],
  isPartitioned: ["The network is partitioned.", "A rede está particionada."],
  timerStopped: ["The hold has stopped its timer.", "A retenção parou o temporizador dele."],
  mayArrive: ["It can still arrive.", "Ela ainda pode chegar."],

  /* Paxos */
  refusal: ["refused: promised", "recusa: prometeu"],
  promise: ["promise", "promessa"],
  vote: ["vote", "voto"],
  promises: ["promises", "promessas"],
  votes: ["votes for #{0}", "votos na #{0}"],
  outOf: ["{0} of {1}", "{0} de {1}"],
  promised: ["promised", "prometeu"],
  instance: ["instance #{0}", "instância #{0}"],
  instanceDecided: ["#{0} is decided", "#{0} decidida"],

  /* exercises */
  outputs: ["requests and outputs", "pedidos e saídas"],
  disk: ["disk", "disco"],
  timers: ["timers", "temporizadores"],
  beyondLevel: [
    "This run goes beyond what the exercise assumes.",
    "Esta execução vai além do que o exercício supõe.",
  ],

  /* the head and the verdict */
  opening: ["Starting the processes…", "Iniciando os processos…"],
  offline: ["lab live does not answer. Trying again…", "O lab live não responde. Tentando de novo…"],
  earlier: ["Earlier state. → goes forward", "Estado anterior. → avança"],
  offScript: ["The scene has left its script.", "A cena saiu do roteiro."],
  holdsAll: ["Messages are held", "Mensagens retidas"],
  holds: ["Held: {0}", "Retidas: {0}"],
  violated: ["Violated: {0}", "Garantia violada: {0}"],
  violatedEarlier: ["Violated earlier: {0}", "Garantia violada antes: {0}"],
  kept: ["No violation so far", "Nenhuma violação até agora"],
  blocked: ["Not reached: {0}", "Falta cumprir: {0}"],
  stalled: [
    "A node is down, and no message is in transit. No other guarantee is violated so far.",
    "Há um nó fora do ar e nenhuma mensagem em trânsito. Nenhuma outra garantia foi violada até agora.",
  ],
  nothing: ["Nothing to judge yet", "Ainda não há o que julgar"],
  undecided: ["Nothing is decided yet", "Nada foi decidido ainda"],
  decided: ["Decided: {0}", "Decidido: {0}"],
  majority: [
    "A majority voted for the value of #{0} in ballot {1}. No violation so far.",
    "A maioria votou no valor da #{0} na proposta {1}. Nenhuma violação até agora.",
  ],
  inInstance: ["{0} in #{1}", "{0} na #{1}"],
  repeats: [
    "Each write takes effect once, although a retry repeats {0}.",
    "Cada escrita tem efeito uma só vez, embora uma nova tentativa repita {0}.",
  ],
  noMajority: ["Writes that wait for a majority: {0}", "Escritas à espera de uma maioria: {0}"],
  acceptorReach: [
    "Their proposer can reach {0} of the {1} acceptors, and needs {2}. No violation so far.",
    "O proposer delas alcança {0} dos {1} acceptors e precisa de {2}. Nenhuma violação até agora.",
  ],
  serverReach: [
    "They can reach {0} of the {1} servers, and need {2}. No violation so far.",
    "Elas alcançam {0} dos {1} servidores e precisam de {2}. Nenhuma violação até agora.",
  ],
  twoPrimaries: ["Two primaries: {0}", "Dois primários: {0}"],
  twoHistories: [
    "Each can confirm posts that the other does not have.",
    "Cada um pode confirmar mensagens que o outro não tem.",
  ],
  oneMajority: [
    "Only the side with a majority can confirm posts.",
    "Só o lado que tem a maioria pode confirmar mensagens.",
  ],
  behind: ["A write has not reached {0} yet", "Uma escrita ainda não chegou a {0}"],
  differ: ["The replicas differ for now", "Por enquanto, as réplicas diferem"],
  down: ["Down, and not compared: {0}.", "Fora do ar, e fora da comparação: {0}."],
  inTransit: ["Messages in transit: {0}.", "Mensagens em trânsito: {0}."],
  checked: ["Checked: {0}.", "Verificado: {0}."],

  /* questions */
  valueQuestion: [
    "What will {0} be at {1} when all messages have arrived?",
    "Quanto valerá {0} em {1} quando todas as mensagens chegarem?",
  ],
  voted: ["Answers: {0}", "Respostas: {0}"],
  closed: ["Voting is closed", "Votação encerrada"],
  mayChange: ["Voting is closed; {0} can still change", "Votação encerrada; {0} pode mudar"],
  wereRight: ["Right: {0} of {1}", "Acertos: {0} de {1}"],
  yours: ["your answer", "sua resposta"],
  sending: ["sending…", "enviando…"],
  tooLate: ["The voting closed before your vote arrived.", "A votação terminou antes de o seu voto chegar."],
  answerFirst: ["Choose an answer", "Escolha uma resposta"],
  answers: ["Answers", "Respostas"],
  step: ["Step {0}", "Passo {0}"],
  join: ["Vote here", "Vote aqui"],
  local: [
    "Phones cannot reach this address. Start lab live with --host 0.0.0.0",
    "Celulares não alcançam este endereço. Inicie o lab live com --host 0.0.0.0",
  ],

  /* commands */
  space: ["Space", "Espaço"],
  back: ["Back", "Voltar"],
  forward: ["Forward", "Avançar"],
  end: ["End", "Fim"],
  close: ["Close", "Fechar"],
  print: ["Print", "Imprimir"],
  next_votes: ["Show the votes", "Ver os votos"],
  next_answer: ["Show the answer", "Ver a resposta"],
  next_verdict: ["Show the verdict", "Ver o veredito"],
  next_step: ["Next step", "Próximo passo"],
  next_message: ["Oldest message", "A mais antiga"],
  next_restart: ["Restart the scene", "Recomeçar a cena"],
  next_scene: ["Next scene", "Próxima cena"],
  menu: ["Menu", "Menu"],
  scenes: ["Scenes", "Cenas"],
  write: ["Write", "Escrever"],
  request: ["Request", "Pedido"],
  kill: ["Kill", "Derrubar"],
  start: ["Restart", "Reiniciar"],
  killOrStart: ["Kill/restart", "Derrubar/reiniciar"],
  cut: ["Cut off", "Isolar"],
  heal: ["Heal the network", "Restaurar a rede"],
  cutOrHeal: ["Cut/heal", "Isolar/religar"],
  time: ["Timeout", "Timeout"],
  hold: ["Hold all messages", "Reter todas as mensagens"],
  flow: ["Stop holding", "Parar de reter"],
  calm: ["End the faults, and let time pass", "Encerrar as falhas e deixar o tempo passar"],
  release: ["Release a message", "Liberar uma mensagem"],
  all: ["Release all", "Liberar todas"],
  lose: ["Lose a message", "Perder uma mensagem"],
  ask: ["Ask the class", "Perguntar à turma"],
  type: ["Type an action", "Digitar uma ação"],
  diagram: ["Diagram", "Diagrama"],
  cards: ["Cards", "Cartões"],
  code: ["QR code", "Código QR"],
  language: ["Português", "English"],
};

let language = "en";

/* A word that is not in the table, such as a kind of message, stays as it is. */
function say(word, ...values) {
  if (!Object.hasOwn(WORDS, word)) return word;
  return WORDS[word][language === "pt" ? 1 : 0].replace(/\{(\d)\}/g, (_, index) => values[index]);
}

/* The lesson's words for messages of Paxos. A vote has one kind for proposers, and one for learners. */
const KIND_WORDS = { promise: "promise", accepted: "vote", learn: "vote" };

const sayKind = (kind) => (Object.hasOwn(KIND_WORDS, kind) ? say(KIND_WORDS[kind]) : kind);

function sayOrdinal(number) {
  if (language === "pt") return `${number}º`;
  const endings = { one: "st", two: "nd", few: "rd", other: "th" };
  return number + endings[new Intl.PluralRules("en", { type: "ordinal" }).select(number)];
}
