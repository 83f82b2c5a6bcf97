package stall

import (
	"errors"
	"syscall"
	"time"

	"cdcd/internal/base/mysqlpacket"
	"cdcd/internal/problem"
)

// Activity is a kind of background work. The values label a metric.
type Activity string

// The activities.
const (
	Snapshot        Activity = "snapshot"
	Backfill        Activity = "backfill"
	Verification    Activity = "verification"
	Signals         Activity = "signal-channel"
	ServerCheck     Activity = "server-check"
	ForeignKeyCheck Activity = "foreign-key-check"
	LabelCheck      Activity = "label-check"
	TopicCheck      Activity = "topic-check"
	RegistryCheck   Activity = "registry-check"
	Archiver        Activity = "archiver"
	Pruning         Activity = "pruning"
)

// describe returns the subject of a sentence about a, and the remedy for a cause that has none.
func (a Activity) describe() (string, problem.Code) {
	switch a {
	case Snapshot, Backfill:
		return "the " + string(a), "snapshot.retrying"
	case Verification:
		return "the verification", "verify.failing"
	case Signals:
		return "the signal channel", "signal.channel"
	case ServerCheck:
		return "the check of the database server", "server.check-failed"
	case ForeignKeyCheck:
		return "the check of foreign keys", "source.connection-lost"
	case LabelCheck:
		return "the check of ENUM and SET labels", "source.connection-lost"
	case TopicCheck:
		return "the check of the topics", "kafka.unreachable"
	case RegistryCheck:
		return "the check of the schema registry", "registry.unavailable"
	case Archiver:
		return "the binlog archiver", "archive.failed"
	case Pruning:
	}
	return "the pruning of the schema history", "history.prune"
}

// Stall is an activity that has made no progress for at least [Limit].
type Stall struct {
	Activity Activity
	Subject  string // the table or output, or ""
	Since    time.Time
	Cause    error
	Failed   bool // Cause is an error, and not the reason for a wait
}

// Title names the activity and its subject.
func (s Stall) Title() string {
	title, _ := s.Activity.describe()
	if s.Subject != "" {
		title += " of " + s.Subject
	}
	return title
}

// Code selects the remedy. It ignores a cause that loses data, whose remedy assumes a stopped connector.
func (s Stall) Code() problem.Code {
	switch k := problem.Of(s.Cause); {
	case errors.Is(s.Cause, syscall.ENOSPC), errors.Is(s.Cause, syscall.EDQUOT), mysqlpacket.IsDiskFull(s.Cause):
		return "stall.disk-full"
	case mysqlpacket.IsDenied(s.Cause):
		return "stall.denied"
	case k.Code != "" && k.Loss == problem.NoLoss:
		return k.Code
	}
	_, code := s.Activity.describe()
	return code
}
