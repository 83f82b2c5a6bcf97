# The daemon's rules on logging do not apply to the example's services.
version: "2"

run:
  allow-serial-runners: true

linters:
  default: standard
  settings:
    errcheck:
      exclude-functions:
        - (*database/sql.DB).Close
        - (*database/sql.Tx).Rollback

formatters:
  enable: [gofmt]
