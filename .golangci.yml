# Configuration for `make lint`. No linter is enabled by default. Linters are
# grouped by purpose, and each exclusion has a reason.
version: "2"

run:
  timeout: 1h # .ci/run lints only while the tests leave a core idle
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
    # size: upper limits, not targets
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

  # Intentionally disabled, because satisfying them makes the code worse: err113,
  # exhaustruct, ireturn, lll, mnd, nlreturn, paralleltest, testpackage, tparallel,
  # varnamelen, wrapcheck, wsl.

  settings:
    depguard:
      # layers.txt lists the allowed imports of our packages
      # and of protocol libraries. internal/test/lint/layers enforces it.
      rules:
        everywhere:
          list-mode: lax
          deny:
            - {pkg: log$, desc: use the zap logger that is passed in}
            - {pkg: log/slog, desc: use the zap logger that is passed in}
            - {pkg: github.com/pkg/errors, desc: use errors and fmt.Errorf}
            - {pkg: github.com/stretchr/testify, desc: use the standard library and go-cmp}
            - {pkg: math/rand$, desc: use math/rand/v2}
        product:
          list-mode: lax
          files: ["!$test", "!**/internal/{test,tools}/**", "!**/cmd/**"]
          deny:
            - {pkg: github.com/twmb/franz-go/pkg/kgo, desc: kgo is reserved for the independent consumers of tests}
            - {pkg: github.com/prometheus/client_golang/prometheus/promauto, desc: use the registry that is passed in}
    errcheck:
      exclude-functions:
        # An error from a connection that is being discarded is not actionable.
        - (net.Conn).Close
        - (*net.TCPConn).Close
        - (net.Listener).Close
        - (io.ReadCloser).Close
        - (*database/sql.DB).Close
        - (*database/sql.Conn).Close
        - (*database/sql.Rows).Close
        - (*database/sql.Tx).Rollback
    exhaustive:
      # A switch on one of our enums must list every case, even if it has a default.
      default-signifies-exhaustive: false
      check: [switch]
      ignore-types:
        # External enums may gain values at any time.
        - '^([^/]+\.|(crypto|database|encoding|go|net|text)/)'
        # Most switches on the forty column types, or on value kinds, need two or three cases.
        # Those that must handle every case return an error in their default.
        - '^cdcd/schema\.(Type|DefaultKind)$'
        - '^cdcd/(event|sink/shape)\.Kind$'
        - '^cdcd/sink/internal/expression\.class$'
    forbidigo:
      analyze-types: true
      forbid:
        - {pattern: '^fmt\.Print(|f|ln)$', msg: write to the writer that is passed in}
        - {pattern: '^time\.Sleep$', msg: 'wait in a select that also watches the context; in tests, use package wait or virtual'}
        - {pattern: '^(time\.(Since|Until)|retry\.Sleep)$', msg: 'in tests, use package wait or virtual'}
        - {pattern: '^context\.(Background|TODO)$', msg: use the context that is passed in}
        - {pattern: '^os\.Exit$', msg: 'return an error; main maps it to the exit code'}
        - {pattern: '^cobra\.Command\.Set\w+Template$', msg: a template adds 9 MB of unused methods to the binary}
        - {pattern: '^zap\.(L|S|ReplaceGlobals)$', msg: use the zap logger that is passed in}
        - {pattern: '^prometheus\.(MustRegister|Register|DefaultRegisterer)$', msg: use the registry that is passed in}
    funlen:
      lines: 80
      statements: -1 # the line limit is sufficient
      ignore-comments: true
    gochecksumtype:
      default-signifies-exhaustive: false
    gocognit:
      min-complexity: 25
    gocritic:
      enabled-tags: [diagnostic, performance]
      disabled-checks:
        # Small immutable structs (Position, Table ids, options) are passed by
        # value so that the callee cannot modify them.
        - hugeParam
        - rangeValCopy
        # `return c, c.load()` is idiomatic if c is a pointer.
        - evalOrder
    godoclint:
      default: basic
    gosec:
      excludes:
        - G104 # covered by errcheck
        - G115 # decoding binary formats needs many integer conversions
        - G304 # the program must open files that the user names
        - G301 # file modes: data directories follow the umask
        - G302
        - G306
    govet:
      enable-all: true
      disable:
        - fieldalignment # fields are ordered for readability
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
        - -ST1000 # covered by godoclint and the doc.go files
    thelper:
      # Helpers take testing.TB so that benchmarks and fuzz targets can call
      # them too. The parameter keeps the familiar name t.
      tb: {name: false}
    usetesting:
      context-background: true
      os-temp-dir: true

  exclusions:
    generated: strict
    rules:
      # Tests may be long and complex, switch on only the relevant cases, and
      # connect to servers that they started.
      - path: _test\.go$
        linters: [exhaustive, funlen, gocognit, gosec, noctx]
      # Of the forbidden functions, tests and their harnesses must avoid only those of the
      # real clock: a sleep or an assertion about elapsed time fails on a busy machine.
      - path: _test\.go$|^internal/(test|tools)/
        text: use of `(fmt|context|os|cobra|zap|prometheus)\.
        linters: [forbidigo]
      # The product and the tools measure time.
      - path-except: _test\.go$|^internal/test/(env|oracle|suite)/
        text: use of `(time\.(Since|Until)|(retry\.)?Sleep)`
        linters: [forbidigo]
      # Benchmarks measure time, and these two packages implement the replacements.
      - path: ^internal/test/(suite/bench|env/(wait|virtual))/
        linters: [forbidigo]
      # A test may log a duration.
      - source: \.Logf\(
        text: use of `time\.Since`
        linters: [forbidigo]
      # All transform constructors share one signature.
      - path: ^sink/transform/
        text: "^opaque: 'new"
        linters: [iface]
      # Close is deferred only for resources that are not written. After a write,
      # the code calls Close explicitly and checks its error.
      - source: ^\s*defer .*\.Close\(\)$
        linters: [errcheck]
      # These packages support the tests, the demo and the benchmarks. They start
      # processes with trusted arguments.
      - path: ^internal/(test|tools)/
        linters: [gosec]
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
