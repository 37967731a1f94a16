"""The package's version. clients/check compares it with the project's, and clients/build sets it."""

VERSION = "0.11.0.dev0"
USER_AGENT = {"user-agent": f"coterie-python/{VERSION}"}
