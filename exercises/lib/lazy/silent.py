"""Does nothing."""

from ordem import Node


class Lazy(Node):
    pass
