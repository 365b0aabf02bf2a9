name: Bug report
description: freno gave a wrong answer, changed wrong rows, or refused something that should work.
labels: [bug]
body:
  - type: markdown
    attributes:
      value: Remove passwords and private data first. To report a vulnerability, follow SECURITY.md instead.
  - type: textarea
    id: what
    attributes:
      label: What did you do, what happened, and what did you expect?
    validations:
      required: true
  - type: input
    id: versions
    attributes:
      label: Versions
      description: The output of `freno version`, and the database server with its version.
    validations:
      required: true
  - type: textarea
    id: output
    attributes:
      label: Output
      description: >-
        For the service, the output of `freno status` and `freno explain`, and the store's configuration.
        For `freno change`, the command, its whole output, and the definitions of the tables.
      render: text
