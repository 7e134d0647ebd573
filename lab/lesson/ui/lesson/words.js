/* The texts of the lesson: [English, Portuguese]. */

export const LESSON_WORDS = {
  // The steps
  lesson: ["Lesson", "Aula"],
  steps: ["The steps of the lesson", "As etapas da aula"],
  parte1: ["Multicast", "Multicast"],
  parte2: ["Broker", "Broker"],
  parte3: ["Sequencer", "Sequenciador"],
  parte4: ["Leader", "Líder"],
  paxos: ["Paxos", "Paxos"],
  takeover: ["Why it is safe", "Por que é seguro"],
  parte1Title: [
    "Two clients write x at once. Do the replicas agree?",
    "Dois clientes escrevem x juntos. As réplicas concordam?",
  ],
  parte2Title: [
    "All writes pass through one broker. Is that enough?",
    "Toda escrita passa por um só broker. Isso basta?",
  ],
  parte3Title: ["A sequencer gives every write a number.", "Um sequenciador numera cada escrita."],
  parte4Title: [
    "One replica leads, and numbers the writes itself.",
    "Uma réplica lidera, e ela mesma numera as escritas.",
  ],
  paxosTitle: ["With Paxos, any majority can go on.", "Com o Paxos, qualquer maioria pode continuar."],
  takeoverTitle: ["May node3 give number 1 to x = 2?", "O node3 pode dar o número 1 a x = 2?"],
  parte1Text: [
    "Each node sends its client’s write to all three replicas. A replica applies writes as they arrive.",
    "Cada nó envia a escrita do seu cliente às três réplicas, que as aplicam na ordem de chegada.",
  ],
  parte2Text: [
    "It copies each write for every replica, but two senders’ writes may still arrive in either order.",
    "Ele copia cada escrita para todas as réplicas, mas as de dois remetentes chegam em qualquer ordem.",
  ],
  parte3Text: [
    "A replica applies writes by number. It holds back one that arrives early.",
    "A réplica aplica as escritas pela numeração e retém a que chega antes da vez.",
  ],
  parte4Text: [
    "Both clients must write to node1. It applies each write, and sends it to the other two.",
    "Os dois clientes precisam escrever no node1. Ele aplica cada escrita e a envia aos outros dois.",
  ],
  paxosText: [
    "A node accepts a write, and tells the others its vote. With two votes of three, a node applies it.",
    "O nó aceita uma escrita e envia o seu voto aos outros. Com dois votos de três, o nó a aplica.",
  ],
  takeoverText: [
    "node1 and node2 voted for #1 x\u00a0=\u00a01. Only node1 saw both votes: it applied the write, " +
      "answered client A, and was cut off. node3 heard nothing.",
    "O node1 e o node2 votaram na #1 x\u00a0=\u00a01. Só o node1 viu os dois votos: aplicou a " +
      "escrita, respondeu ao cliente A e ficou isolado. O node3 nada soube.",
  ],
  parte1After: ["Replay with a broker", "Repetir com um broker"],
  parte2After: ["Replay with a sequencer", "Repetir com sequenciador"],
  parte3After: ["Replay with a leader", "Repetir com um líder"],
  parte4After: ["Replay with Paxos", "Repetir com o Paxos"],
  paxosAfter: ["Why is that safe?", "Por que isso é seguro?"],

  // The count of messages
  messages: ["messages", "mensagens"],
  fewMessages: ["{0} msgs", "{0} msgs"],
  parte1Count: ["from nodes to replicas", "dos nós às réplicas"],
  parte2Count: ["to and from the broker", "de e para o broker"],
  parte3Count: ["to and from the sequencer", "de e para o sequenciador"],
  parte4Count: ["not counting the clients’ way to the leader", "sem o caminho dos clientes até o líder"],
  paxosCount: ["between nodes, without heartbeats", "entre os nós, sem heartbeats"],
  disagreeResult: ["disagree", "divergem"],
  luckyResult: ["lucky", "sorte"],
  agreeResult: ["agree", "concordam"],
  stopResult: ["agree, but stop", "concordam, mas param"],
  surviveResult: ["agree, and go on", "concordam e seguem"],
  safeResult: ["the promise saves x = 1", "a promessa salva x = 1"],

  // On the stage
  broker: ["broker", "broker"],
  sequencer: ["sequencer", "sequenciador"],
  leader: ["leader", "líder"],
  client: ["client {0}", "cliente {0}"],
  refused: ["refused", "recusada"],
  copied: ["copied", "copiadas"],
  numbered: ["numbered", "numeradas"],
  heldBack: ["held back", "retidas"],
  accepted: ["accepted", "aceitas"],
  applied: ["applied", "aplicadas"],
  needs: ["needs #{0}", "falta a #{0}"],
  vote: ["vote {0}", "voto {0}"],
  noOp: ["empty", "vazia"],
  promise: ["promise", "promessa"],
  refusal: ["refusal", "recusa"],

  // On the stage of the last step
  emptiesPromises: ["without the earlier vote in the promise", "sem o voto anterior na promessa"],
  promisedBallot: ["promised ballot\u00a0{0}", "prometeu o ballot\u00a0{0}"],
  votes: ["votes seen", "votos vistos"],
  tally: ["ballot {0}: {1} of {2}", "ballot {0}: {1} de {2}"],
  withBallot: ["{0}, ballot\u00a0{1}", "{0}, ballot\u00a0{1}"],
  aVote: ["vote", "voto"],
  mayILead: ["May I lead?", "Posso liderar?"],
  iVoted: ["I voted for #{0}\u00a0x\u00a0=\u00a0{1}", "Votei na #{0}\u00a0x\u00a0=\u00a0{1}"],
  iDidNotVote: ["(no earlier vote)", "(sem voto anterior)"],
  iPromised: ["I promised ballot\u00a0{0}", "Prometi o ballot\u00a0{0}"],
  acrossCut: ["It cannot arrive: node1 is cut off.", "Ela não pode chegar: o node1 está isolado."],
  waits: ["waits", "espera"],
  answered: ["got OK", "recebeu OK"],

  // While a step runs
  youAreTheNetwork: ["You are the network.", "Você é a rede."],
  chooseArrival: [
    "Click the messages. Make the replicas disagree.",
    "Clique nas mensagens. Faça as réplicas divergirem.",
  ],
  chooseNumbered: [
    "Click the messages in any order. Try #2 before #1.",
    "Clique nas mensagens em qualquer ordem. Tente a #2 antes da #1.",
  ],
  chooseAccept: [
    "Click the leader’s messages. The votes arrive by themselves.",
    "Clique nas mensagens do líder. Os votos chegam sozinhos.",
  ],
  replaying: ["Your choices again.", "As suas escolhas de novo."],
  whyReplaying: ["The same messages arrive in the same order.", "As mesmas mensagens chegam na mesma ordem."],
  holds: ["{0} holds #{1} back.", "O {0} retém a #{1}."],
  whyHolds: [
    "It may not apply #{0} until it has applied #{1}.",
    "Ele só pode aplicar a #{0} depois da #{1}.",
  ],
  isDown: ["{0} is down.", "O {0} caiu."],
  deliverRest: ["Click the messages that can still arrive.", "Clique nas mensagens que ainda podem chegar."],
  goesOnWriting: ["Can client B still write?", "O cliente B ainda consegue escrever?"],
  election: ["{0} wants to lead.", "O {0} quer liderar."],
  whyElection: [
    "It needs the promises of a majority: deliver its “prepare”.",
    "Ele precisa das promessas de uma maioria: entregue o “prepare”.",
  ],
  promiseComes: [
    "It needs the promises of a majority: one is on its way.",
    "Ele precisa das promessas de uma maioria: uma está a caminho.",
  ],
  refusesAccept: ["{0} refuses the old leader’s message.", "O {0} recusa a mensagem do líder antigo."],
  whyRefusalOfDead: [
    "It has promised to follow a newer leader than {0}.",
    "Ele prometeu seguir um líder mais novo que o {0}.",
  ],

  // While the last step runs
  asksFirst: ["node3 asks before it leads.", "O node3 pergunta antes de liderar."],
  whyAsksFirst: [
    "A “ballot” is one attempt to lead. It needs two promises, and node3 has its own. " +
      "Click the “prepare” for node2.",
    "Um “ballot” é uma tentativa de liderar. Exige duas promessas: a dele e mais uma. " +
      "Clique no “prepare” para o node2.",
  ],
  hasPromised: ["{0} promises to refuse ballots below 2.", "O {0} promete recusar ballots menores que 2."],
  whyPromise: [
    "It also reports its earlier vote. Deliver the promise.",
    "Ele também informa o seu voto anterior. Entregue a promessa.",
  ],
  whyEmptyPromise: [
    "This time, the promise does not report its earlier vote. Deliver it.",
    "Desta vez, a promessa não informa o voto anterior. Entregue-a.",
  ],
  keepsNumber: [
    "No: node3 gives number 1 to x\u00a0=\u00a01, and x\u00a0=\u00a02 becomes #2.",
    "Não: o node3 dá o número 1 a x\u00a0=\u00a01, e x\u00a0=\u00a02 vira a #2.",
  ],
  whyKeepsNumber: [
    "Any two majorities share a node: here {0}, which voted and promised. Deliver the rest.",
    "Duas maiorias sempre têm um nó em comum: aqui, o {0}, que votou e prometeu. Entregue o resto.",
  ],
  takesNumber: ["node3 gives number 1 to x\u00a0=\u00a02.", "O node3 dá o número 1 a x\u00a0=\u00a02."],
  whyTakesNumber: [
    "No promise reported a vote, so that number seems free. Deliver the Accept and the votes.",
    "Nenhuma promessa informou um voto, e o número parece livre. Entregue o Accept e os votos.",
  ],
  bothKept: ["#1 is x\u00a0=\u00a01 at all three nodes.", "A #1 é x\u00a0=\u00a01 nos três nós."],
  whyReconnect: [
    "But node1 is not dead, and still believes that it leads. What if it returns?",
    "Mas o node1 não caiu e ainda acha que é o líder. E se ele voltar?",
  ],
  returnsAsLeader: ["node1 is back, still as leader.", "O node1 voltou, ainda como líder."],
  deliverLateAccept: ["Deliver its late Accept to node3.", "Entregue ao node3 o Accept atrasado dele."],
  whyRefusal: [
    "The Accept has ballot 1, and node3 has promised ballot 2. Deliver the refusal.",
    "O Accept tem o ballot 1, e o node3 prometeu o 2. Entregue a recusa.",
  ],
  stepsDown: [
    "node1 has heard of ballot 2, and leads no more.",
    "O node1 soube do ballot 2 e deixou de liderar.",
  ],
  whyCatchUp: [
    "It still lacks #2, and will learn it from the others’ votes. Deliver the rest.",
    "Ainda lhe falta a #2, que ele vai conhecer pelos votos dos outros. Entregue o resto.",
  ],

  // The outcomes
  disagree: ["The replicas disagree.", "As réplicas divergem."],
  whyDisagree: [
    "They got the same writes in different orders.",
    "Elas receberam as mesmas escritas em ordens diferentes.",
  ],
  agreeByLuck: ["They agree, by luck.", "Elas concordam, por sorte."],
  whyLuck: [
    "Let x\u00a0=\u00a02 in first at just one replica.",
    "Entregue x\u00a0=\u00a02 primeiro em só uma das réplicas.",
  ],
  whyOverwritten: [
    "The last write had no rival, and replaced all values.",
    "A última escrita não teve rival e substituiu todos os valores.",
  ],
  agree: ["The replicas agree.", "As réplicas concordam."],
  whySequencer: [
    "#2 waited for #1. But what if the sequencer crashes?",
    "A #2 esperou pela #1. Mas e se o sequenciador cair?",
  ],
  askSequencer: ["But what if the sequencer crashes?", "Mas e se o sequenciador cair?"],
  whyLeader: [
    "It took {0} messages, since the clients came to the leader. But what if it crashes?",
    "Bastaram {0} mensagens, pois os clientes foram até o líder. Mas e se ele cair?",
  ],
  whyPaxos: ["It took {0} messages. Now the same crash.", "Foram {0} mensagens. Agora, a mesma queda."],
  replicaMayCrash: [
    "Any replica may crash, if it does not number the writes.",
    "Qualquer réplica pode cair, desde que não numere as escritas.",
  ],
  stops: ["Everything stops.", "Tudo para."],
  brokerGone: [
    "Every write must pass through the broker, and it is gone.",
    "Toda escrita precisa passar pelo broker, e ele caiu.",
  ],
  sequencerGone: [
    "Only the sequencer may number a write, and it is gone.",
    "Só o sequenciador pode numerar uma escrita, e ele caiu.",
  ],
  leaderGone: [
    "Only the leader may number a write, and it is gone.",
    "Só o líder pode numerar uma escrita, e ele caiu.",
  ],
  noMajority: [
    "One of three is no majority, so Paxos decides nothing.",
    "Um de três não é maioria, e o Paxos não decide nada.",
  ],
  survives: ["The store survives.", "O sistema sobrevive."],
  whySurvives: [
    "Two of three are a majority: they decided x\u00a0=\u00a0{0}.",
    "Dois de três são maioria: eles decidiram x\u00a0=\u00a0{0}.",
  ],
  isSafe: ["No write is lost.", "Nenhuma escrita se perdeu."],
  whySafe: [
    "A new leader asks a majority first. That tells it of each write that may be decided, and stops " +
      "the old leader.",
    "O novo líder pergunta antes a uma maioria. Assim ele conhece toda escrita que pode estar " +
      "decidida e barra o líder antigo.",
  ],
  isLost: ["An acknowledged write is gone.", "Uma escrita confirmada sumiu."],
  whyLost: [
    "Client A got its OK, but #1 is x\u00a0=\u00a01 only at node1, and x\u00a0=\u00a02 at the " +
      "others. So a new leader must first ask for the earlier votes.",
    "O cliente A recebeu OK, mas a #1 é x\u00a0=\u00a01 só no node1 e x\u00a0=\u00a02 nos outros. " +
      "Por isso o novo líder precisa pedir antes os votos anteriores.",
  ],

  // The buttons
  reset: ["Start over", "Recomeçar"],
  sameChoices: ["Same choices again", "Repetir as escolhas"],
  nextStep: ["Next step", "Próxima etapa"],
  tryAgain: ["Try again", "Tentar de novo"],
  crashSequencer: ["Crash the sequencer", "Derrubar o sequenciador"],
  crashLeader: ["Crash the leader", "Derrubar o líder"],
  reconnectLeader: ["Reconnect node1", "Religar o node1"],
  emptyPromises: ["Now without the vote", "Agora sem o voto"],
  onward: ["End the lesson", "Concluir a aula"],

  // The end
  onwardTitle: ["Now run it yourself", "Agora rode você mesmo"],
  onwardText: [
    "Steps 1 to 5 are also short C programs. Each node runs in a terminal, and you type the writes.",
    "As etapas 1 a 5 também são programas curtos em C. Cada nó roda em um terminal, e você digita as " +
      "escritas.",
  ],
  onwardPage: [
    "That command builds them in Ordem’s folder. Then follow",
    "Esse comando os compila na pasta do Ordem. Depois, siga",
  ],
  shortPage: ["short.md", "short.pt-BR.md"],
  onwardExercise: [
    "Or write an algorithm here: mutual exclusion",
    "Ou escreva um algoritmo aqui: exclusão mútua",
  ],

  // The code
  rules: ["The code of this step", "O código desta etapa"],
  markedLines: [
    "Ordem’s own C, which runs in this page. Your last click ran the marked lines.",
    "O próprio C do Ordem, que roda nesta página. O seu último clique executou as linhas marcadas.",
  ],
  simulated: [
    "For real processes, type in Ordem’s sources:",
    "Para usar processos reais, digite na pasta do Ordem:",
  ],
};
