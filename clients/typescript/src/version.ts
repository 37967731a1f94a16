/** @internal clients/check compares it with the project's version, and clients/build sets it. */
export const VERSION = "0.11.0-SNAPSHOT";
