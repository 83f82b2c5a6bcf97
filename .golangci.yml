# Run by `make lint`. Nothing is on by default: each linter is named here with
# what it is for, and each exclusion with its reason.
version: "2"

run:
  timeout: 15m
  # Two runs on one machine wait for each other instead of failing.
  allow-serial-runners: true

linters:
  default: none
  enable:
    # bugs
    - bodyclose
    - copyloopvar
    - durationcheck
    - errcheck
    - fatcontext
    - gosec
    - govet
    - ineffassign
    - makezero
    - nilerr
    - nilnesserr
    - noctx
    - reassign
    - recvcheck
    - rowserrcheck
    - sqlclosecheck
    - staticcheck
    - unused
    # errors
    - errname
    - errorlint
    # completeness: a new kind of event or command must break the build
    - exhaustive
    - gochecksumtype
    # architecture
    - containedctx
    - depguard
    - forbidigo
    - gochecknoinits
    - iface
    - interfacebloat
    # size: ceilings for review, not targets
    - funlen
    - gocognit
    # logging
    - loggercheck
    # style
    - gocritic
    - godoclint
    - misspell
    - modernize
    - predeclared
    - revive
    - unconvert
    - unparam
    # tests
    - thelper
    - usetesting
    # hygiene
    - nolintlint

  # Left out on purpose, because they make code worse to please them: err113,
  # exhaustruct, ireturn, lll, mnd, nlreturn, paralleltest, testpackage, tparallel,
  # varnamelen, wrapcheck, wsl.

  settings:
    depguard:
      # Who may import which package of ours, and which protocol library, is
      # one table in docs/architecture.md that internal/lint/layers enforces.
      rules:
        everywhere:
          list-mode: lax
          deny:
            - {pkg: log$, desc: a zap logger is passed in}
            - {pkg: log/slog, desc: a zap logger is passed in}
            - {pkg: github.com/pkg/errors, desc: errors and fmt.Errorf do}
            - {pkg: github.com/stretchr/testify, desc: the standard library and go-cmp do}
            - {pkg: math/rand$, desc: math/rand/v2}
        product:
          list-mode: lax
          files: ["!$test", "!**/internal/{testenv,oracle,suite,lint,tools}/**", "!**/cmd/**"]
          deny:
            - {pkg: github.com/twmb/franz-go/pkg/kgo, desc: the independent consumer of tests}
            - {pkg: github.com/prometheus/client_golang/prometheus/promauto, desc: metrics go to the registry that is passed in}
    errcheck:
      exclude-functions:
        # A connection that is being given up: there is nobody left to tell.
        - (net.Conn).Close
        - (*net.TCPConn).Close
        - (net.Listener).Close
        - (io.ReadCloser).Close
        - (*database/sql.DB).Close
        - (*database/sql.Conn).Close
        - (*database/sql.Rows).Close
        - (*database/sql.Tx).Rollback
    exhaustive:
      # A default does not excuse a missing case of our own enums ...
      default-signifies-exhaustive: false
      check: [switch]
      ignore-types:
        # ... while other people's may grow without us,
        - '^([^/]+\.|(crypto|database|encoding|go|net|text)/)'
        # and most questions about the forty column types, and the kinds of values, concern two or three;
        # where all must be told apart, the default is an error.
        - '^cdcd/schema\.(Type|DefaultKind)$'
        - '^cdcd/(event|sink/shape)\.Kind$'
        - '^cdcd/sink/transform/internal/expression\.class$'
    forbidigo:
      analyze-types: true
      forbid:
        - {pattern: '^fmt\.Print(|f|ln)$', msg: write to the writer that is passed in}
        - {pattern: '^time\.Sleep$', msg: wait in a select that the context ends}
        - {pattern: '^context\.(Background|TODO)$', msg: the context is passed in}
        - {pattern: '^os\.Exit$', msg: 'main maps the error of run to the exit code'}
        - {pattern: '^zap\.(L|S|ReplaceGlobals)$', msg: a zap logger is passed in}
        - {pattern: '^prometheus\.(MustRegister|Register|DefaultRegisterer)$', msg: metrics go to the registry that is passed in}
    funlen:
      lines: 80
      statements: -1 # lines are ceiling enough
      ignore-comments: true
    gochecksumtype:
      default-signifies-exhaustive: false
    gocognit:
      min-complexity: 25
    gocritic:
      enabled-tags: [diagnostic, performance]
      disabled-checks:
        # Small immutable structs (Position, Table ids, options) are passed by
        # value so that nobody can change them behind the caller.
        - hugeParam
        - rangeValCopy
        # `return c, c.load()` of a pointer is the ordinary way to say it.
        - evalOrder
    godoclint:
      default: basic
    gosec:
      excludes:
        - G104 # errcheck does this
        - G115 # a decoder of binary formats is made of integer conversions
        - G304 # opening a file the user named is what the program is for
        - G301 # file modes: data folders follow the umask
        - G302
        - G306
    govet:
      enable-all: true
      disable:
        - fieldalignment # field order follows meaning
        - shadow # err in an inner scope is idiomatic
    iface:
      enable: [identical, opaque]
    interfacebloat:
      max: 5
    loggercheck:
      kitlog: false
      klog: false
      logr: false
      slog: false
      zap: true
    nolintlint:
      require-explanation: true
      require-specific: true
      allow-unused: false
    revive:
      enable-default-rules: false
      rules:
        - name: context-as-argument
        - name: early-return
        - name: error-strings
        - name: exported
        - name: indent-error-flow
        - name: receiver-naming
        - name: unused-parameter
    staticcheck:
      checks:
        - all
        - -ST1000 # godoclint and doc.go files do this
    thelper:
      # Helpers take testing.TB so that benchmarks and fuzz targets can call
      # them too, under the name everyone knows.
      tb: {name: false}
    usetesting:
      context-background: true
      os-temp-dir: true

  exclusions:
    generated: strict
    rules:
      # A test may be long, tell a story with many branches, name only the cases
      # it is about, wait, print, and talk to a server it started itself.
      - path: _test\.go$
        linters: [exhaustive, forbidigo, funlen, gocognit, gosec, noctx]
      # One signature for all that make a transform.
      - path: ^sink/transform/
        text: "^opaque: 'new"
        linters: [iface]
      # A deferred Close ends what was only read. What was written is closed, and
      # asked for its error, in plain sight.
      - source: ^\s*defer .*\.Close\(\)$
        linters: [errcheck]
      # These serve tests, the demo and the benchmarks: they start processes with
      # their own arguments and report on the terminal.
      - path: ^internal/(testenv|oracle|suite|lint|tools)/
        linters: [forbidigo, gosec]
      # main owns the terminal, the root context and the exit code.
      - path: ^cmd/
        text: (context\.(Background|TODO)|os\.Exit)
        linters: [forbidigo]

formatters:
  enable:
    - gofumpt
    - goimports
  settings:
    gofumpt:
      extra: {group-params: true, clothe-returns: true}
      module-path: cdcd
    goimports:
      local-prefixes: [cdcd]

issues:
  max-issues-per-linter: 0
  max-same-issues: 0
