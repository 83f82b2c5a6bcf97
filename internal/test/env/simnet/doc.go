// Package simnet is an in-memory network for tests that run in testing/synctest.
//
// Unlike with net.Pipe, a connection has a buffer in each direction, as TCP has, and fails with
// the errors of package net. Servers listen on the [Network]. Clients dial from a [Host], whose
// methods cut, refuse and delay its connections. Addresses have the form IP:port, and never reach
// the operating system.
package simnet
