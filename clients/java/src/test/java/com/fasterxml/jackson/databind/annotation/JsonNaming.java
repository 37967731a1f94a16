package com.fasterxml.jackson.databind.annotation;

import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;

/** Stands for the annotations of Jackson 2, which is not on the class path. */
@Retention(RetentionPolicy.RUNTIME)
public @interface JsonNaming {}
