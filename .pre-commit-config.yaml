# The checks of the sources: `.ci/run` runs them on all files, `.venv/bin/pre-commit install` at each commit.
# Everything is in .venv (tests/requirements.txt) or a Debian package; nothing is downloaded.
repos:
  - repo: local
    hooks:
      - id: ruff
        name: ruff, the linter
        entry: .venv/bin/ruff check
        language: system
        types: [python]
        pass_filenames: false
      - id: format
        name: ruff, the formatter
        entry: .venv/bin/ruff format --check
        language: system
        types: [python]
        pass_filenames: false
      - id: mypy
        name: mypy, the types
        entry: .venv/bin/mypy
        language: system
        types: [python]
        pass_filenames: false
      - id: mypy-nodes
        name: mypy, the nodes' programs with the Python of Debian 12
        entry: .venv/bin/mypy --python-version=3.11 --follow-imports=skip --cache-dir=.mypy_cache/nodes fabfile/node
        language: system
        types: [python]
        pass_filenames: false
      - id: layers
        name: import-linter, the layers
        entry: .venv/bin/lint-imports --no-cache
        language: system
        types: [python]
        pass_filenames: false
      - id: vulture
        name: vulture, unused code
        entry: .venv/bin/vulture
        language: system
        types: [python]
        pass_filenames: false
      - id: typos
        name: typos, the spelling
        entry: .venv/bin/typos --force-exclude
        language: system
        types: [text]
      - id: reference
        name: what is written from the code is up to date
        entry: .venv/bin/python -m docs.reference --check
        language: system
        files: ^(fabfile/.*\.py|docs/reference\.(py|md)|docs/services\.md|data/sirikata/presets\.yaml|data/puppet/.*/files/agents/service)$
        pass_filenames: false
      - id: text
        name: no binary files
        entry: only text belongs into the repository
        language: fail
        types: [binary]
        exclude: ^(tests/releases/homes/|docs/dashboard\.png$)
      - id: shellcheck
        name: shellcheck
        entry: .ci/shellcheck
        language: system
        types: [text]
        files: ^(\.ci|data)/
      - id: puppet
        name: puppet parser validate
        entry: puppet parser validate
        language: system
        files: \.pp$
        require_serial: true
      - id: puppet-lint
        name: puppet-lint
        entry: puppet-lint --fail-on-warnings
        language: system
        files: \.pp$
        require_serial: true
