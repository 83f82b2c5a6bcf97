// Package advice finds the settings of servers, tables and targets that surprise users. An [Advisor]
// logs them while a connector runs, and cdcd check reports them beforehand. None stops a connector.
package advice
