package com.fasterxml.jackson.databind;

/** Stands for the interface that every {@code JsonNode} of Jackson 2 implements. */
public interface JsonSerializable {}
