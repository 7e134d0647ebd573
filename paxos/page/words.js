"use strict";
/* The texts of the page, in English and in Portuguese. The browser's language selects one, unless the address
 * has ?lang=en or ?lang=pt. */

const WORDS = {
  title: ["Paxos, as {0} sees it", "Paxos, como {0} o vê"],
  lead: [
    "Each row is a role, and each tile is a process. Click a tile for details.",
    "Cada linha é um papel, e cada quadro é um processo. Clique em um quadro para ver os detalhes.",
  ],
  theme: ["Light or dark", "Claro ou escuro"],
  other_language: ["Português", "English"],
  offline: [
    "{0} does not answer: what is shown is {1} old.",
    "{0} não responde: o que se vê é de {1} atrás.",
  ],

  proposer: ["Proposers", "Proposers"],
  acceptor: ["Acceptors", "Acceptors"],
  learner: ["Learners", "Learners"],
  store: ["Stores", "Stores"],
  client: ["Clients", "Clientes"],
  proposer_does: ["one of them leads", "um deles lidera"],
  acceptor_does: ["promise and vote", "prometem e votam"],
  learner_does: ["deliver what is decided", "entregam o que foi decidido"],
  store_does: ["copies of the data", "cópias dos dados"],
  client_does: ["send commands", "enviam comandos"],

  leads: ["{0} leads with ballot {1}", "{0} lidera com a proposta {1}"],
  asking_members: ["Asking the processes…", "Consultando os processos…"],
  no_leader: ["No leader: writes wait", "Sem líder: as escritas esperam"],
  no_majority: [
    "No leader. Acceptors that answer: {0} of {1}. A majority needs {2}.",
    "Sem líder. Acceptors que respondem: {0} de {1}. A maioria exige {2}.",
  ],
  no_proposer: ["No leader: no proposer answers", "Sem líder: nenhum proposer responde"],
  leader_now: ["{0} leads since {1}; earlier, {2} led", "{0} lidera desde {1}; antes, {2} liderou"],
  leader_again: ["{0} leads again since {1}", "{0} lidera de novo desde {1}"],
  leader_last: ["The last leader that this page saw was {0}", "O último líder que esta página viu foi {0}"],
  applied_to: ["instance {0} is delivered", "a instância {0} foi entregue"],
  per_second: ["{0} commands/s", "{0} comandos/s"],
  up_count: ["{0} of {1} processes answer", "{0} de {1} processos respondem"],

  leading: ["leads", "lidera"],
  preparing: ["prepares", "prepara"],
  following: ["follows", "segue"],
  down: ["down", "fora do ar"],
  unknown: ["not asked yet", "ainda não consultado"],
  serves: ["serves reads", "serve leituras"],
  serves_not: ["does not serve", "não serve"],
  up: ["answers", "responde"],
  in_majority: ["is with the leader", "está com o líder"],
  load_on: ["makes load", "gera carga"],
  this_one: ["this page", "esta página"],

  ballot: ["ballot", "proposta"],
  next_instance: ["next instance", "próxima inst."],
  in_flight: ["under way", "em curso"],
  promised: ["promised", "prometida"],
  last_instance: ["last instance", "última inst."],
  held: ["votes kept", "votos guardados"],
  applied: ["delivered", "entregue"],
  checkpoint: ["checkpoint", "checkpoint"],
  resources: ["resources", "recursos"],
  version: ["version", "versão"],
  pending: ["pending", "pendentes"],
  done: ["done", "feitas"],
  failed: ["failed", "falharam"],

  operation: ["Write and read", "Escrever e ler"],
  resource: ["Resource", "Recurso"],
  value: ["Value", "Valor"],
  write: ["Write", "Escrever"],
  read: ["Read", "Ler"],
  read_all: ["Read all", "Ler tudo"],
  stale: ["stale is good enough", "pode estar desatualizado"],
  asking: ["asking…", "perguntando…"],
  decided: ["Decided in instance {0} by proposer-{1}", "Decidido na instância {0} pelo proposer-{1}"],
  decided_earlier: ["Decided in an earlier attempt", "Decidido em uma tentativa anterior"],
  repeated: [
    "The client got no answer, and repeated the write. The write takes effect only once.",
    "O cliente ficou sem resposta e repetiu a escrita. A escrita tem efeito uma única vez.",
  ],
  state_after: [
    "The state after instance {0}, read through proposer-{1}",
    "O estado após a instância {0}, lido pelo proposer-{1}",
  ],
  took: ["{0}, {1} tries", "{0}, {1} tentativas"],
  took_one: ["{0}, at once", "{0}, de primeira"],
  absent: ["{0} has no value", "{0} não tem valor"],
  old: ["{0} old", "de {0} atrás"],
  refused: ["Not done", "Não foi feito"],
  uncertain: ["Outcome unknown", "Resultado desconhecido"],
  uncertain_write: [
    "The write may have taken effect, or may still do so. A later read shows it.",
    "A escrita pode ter tido efeito, ou ainda pode ter. Uma leitura posterior mostra se teve.",
  ],
  unwritten: [
    "No proposer has accepted the write, so nothing was written.",
    "Nenhum proposer aceitou a escrita, portanto nada foi escrito.",
  ],
  unread: ["No proposer has returned a value.", "Nenhum proposer devolveu um valor."],
  too_large: ["The value is too large.", "O valor é grande demais."],
  cause: ["Cause: {0}.", "Causa: {0}."],
  no_client: [
    "The client that serves this page does not answer.",
    "O cliente que serve esta página não responde.",
  ],
  no_member: ["{0} does not answer.", "{0} não responde."],

  load: ["Load", "Carga"],
  rate: ["Operations a second", "Operações por segundo"],
  keys: ["Keys", "Chaves"],
  read_share: ["Share of reads, %", "Parte de leituras, %"],
  size: ["Bytes of a value", "Bytes de um valor"],
  operations: ["How many (0: no end)", "Quantas (0: sem fim)"],
  start: ["Start", "Começar"],
  stop: ["Stop", "Parar"],
  load_ending: [
    "The last load still waits for answers. Start again when they have arrived.",
    "A última carga ainda espera respostas. Comece de novo quando elas chegarem.",
  ],
  p50: ["half within", "metade em até"],
  median: ["median", "mediana"],
  p99: ["99 % within", "99 % em até"],
  now: ["now", "agora"],
  left_out: ["left out", "omitidas"],

  history: ["Operations of this client", "Operações deste cliente"],
  history_empty: ["Nothing yet.", "Nada ainda."],
  time: ["Time", "Hora"],
  what: ["What", "O quê"],
  answer: ["Answer", "Resposta"],
  instance: ["Instance", "Instância"],
  latency: ["Took", "Levou"],
  from_http: ["page", "página"],
  from_prompt: ["prompt", "prompt"],
  from_load: ["load", "carga"],

  logs: ["Logs", "Logs"],
  logs_note: [
    "The important lines of all logs, by time, the newest first.",
    "As linhas importantes de todos os logs, por hora, a mais nova primeiro.",
  ],
  filter: ["Filter", "Filtro"],
  everybody: ["all members", "todos"],
  any_level: ["all levels", "todos os níveis"],
  from_warning: ["warnings and errors", "avisos e erros"],
  no_lines: ["No line matches.", "Nenhuma linha corresponde ao filtro."],

  close: ["Close", "Fechar"],
  peers: ["Peers", "Conexões"],
  name: ["Name", "Nome"],
  address: ["Address", "Endereço"],
  circuit: ["Circuit", "Circuito"],
  failures: ["Failures", "Falhas"],
  last_error: ["Last error", "Último erro"],
  last_lines: ["Its last important lines", "Suas últimas linhas importantes"],
};

/* Returns "pt-BR" or "en". */
function chooseLanguage() {
  const asked =
    new URLSearchParams(location.search).get("lang") ??
    navigator.languages?.[0] ??
    navigator.language ??
    "en";
  return asked.toLowerCase().startsWith("pt") ? "pt-BR" : "en";
}

const language = chooseLanguage();

/* Returns a text in the reader's language. The arguments replace {0}, {1} and so on. */
function word(name, ...values) {
  const texts = WORDS[name];
  return texts[language === "en" ? 0 : 1].replace(/\{(\d)\}/g, (_, i) => values[i]);
}
