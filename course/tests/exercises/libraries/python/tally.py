"""The probe's second file: a global that each node must have for itself, and an error in this file."""

count = 0


def fail():
    return 1 // (count - count)  # exception
