module coterie/porcupine

// The oldest Go that must build this is Debian 12's, which .ci/tools.sh installs.
go 1.19

require github.com/anishathalye/porcupine v1.3.1
