# GitHub hosts these runners, but they are newer than actionlint 1.7.12 and its list of labels.
self-hosted-runner:
  labels: [ubuntu-26.04, ubuntu-26.04-arm]
