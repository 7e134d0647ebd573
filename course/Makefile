# `make` here builds ../build/lab with the course, and `make test` runs only the course's tests. The rules are in
# course.mk, which the Makefile at the top includes.
program := lab
export TESTS_OF := course/tests
include ../common/part.mk
