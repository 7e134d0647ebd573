"""Eager reliable broadcast, with UUIDs and a log. It delivers before it relays."""

import logging
import uuid
from dataclasses import asdict, dataclass, field
from datetime import datetime

from ordem import Node

logging.basicConfig(level=logging.INFO, format="%(asctime)s %(message)s")
vistas = set()


@dataclass
class Mensagem:
    texto: str
    chave: str = field(default_factory=lambda: str(uuid.uuid4()))
    hora: str = field(default_factory=lambda: datetime.now().isoformat())


class Difusao(Node):
    def on_request(self, body):
        self.receber(Mensagem(body["value"]))

    def on_message(self, sender, body):
        try:
            self.receber(Mensagem(**body["mensagem"]))
        except Exception as erro:
            logging.error("falhou: %s", erro)

    def receber(self, mensagem):
        if mensagem.chave not in vistas:
            vistas.add(mensagem.chave)
            logging.info("entregando %s", mensagem.texto)
            self.output({"type": "deliver", "value": mensagem.texto})
            for vizinho in self.others:
                self.send(vizinho, {"type": "dados", "mensagem": asdict(mensagem)})
