// Package hide describes the data that a connector must not publish.
//
// [Rules] are the settings that hide data. They match names, which DDL can change, so a [Record] in the
// schema history links each hidden column to its other names. A [View] applies these links to the
// connector's filter and encoder. Package internal/hide/ledger maintains them; see
// docs/internals/hiding.md.
package hide
