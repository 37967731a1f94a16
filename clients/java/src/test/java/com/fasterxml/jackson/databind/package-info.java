/** A stand-in for Jackson 2, which applications may still use. */
@NullMarked
package com.fasterxml.jackson.databind;

import org.jspecify.annotations.NullMarked;
