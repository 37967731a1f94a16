#!/bin/sh
# The manifests of 0.5.0 and earlier run this as their preStop hook. A pod that stops remains a member.
exit 0
