package connect

import (
	"maps"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"go.uber.org/zap"
	"go.uber.org/zap/zapcore"
)

// rootLogger is the ancestor of all loggers.
const rootLogger = "root"

// Loggers holds the log levels of a process. A level also applies to a logger's descendants:
// the level of "a" applies to "a.b". The zero value logs at INFO. It is safe for concurrent
// use.
type Loggers struct {
	mu  sync.Mutex
	set map[string]loggerLevel
}

// loggerLevel is a log level in the JSON format of Kafka Connect's /admin/loggers.
type loggerLevel struct {
	Level    string `json:"level"`
	Modified *int64 `json:"last_modified"` // Unix milliseconds; null if never changed
}

// levelsByName maps Kafka Connect's level names to zap levels. cdcd logs nothing below INFO.
func levelsByName() map[string]zapcore.Level {
	return map[string]zapcore.Level{
		"TRACE": zapcore.DebugLevel, "DEBUG": zapcore.DebugLevel, "INFO": zapcore.InfoLevel, "WARN": zapcore.WarnLevel,
		"ERROR": zapcore.ErrorLevel, "FATAL": zapcore.FatalLevel, "OFF": zapcore.InvalidLevel,
	}
}

// Set sets the level of a logger and its descendants. It returns the sorted names of the
// loggers that changed, and false if the level is unknown.
func (l *Loggers) Set(name, level string) (changed []string, known bool) {
	level = strings.ToUpper(level)
	if _, known := levelsByName()[level]; !known {
		return nil, false
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	names := []string{name}
	for other := range l.levelsLocked() {
		if name == rootLogger || strings.HasPrefix(other, name+".") {
			names = append(names, other)
		}
	}
	slices.Sort(names)
	now := time.Now().UnixMilli()
	changed = []string{}
	for _, name := range slices.Compact(names) {
		if was, found := l.levelsLocked()[name]; !found || was.Level != level {
			changed = append(changed, name)
			l.set[name] = loggerLevel{level, &now}
		}
	}
	return changed, true
}

// levelsLocked returns the configured levels, including the root's. The caller holds l.mu.
func (l *Loggers) levelsLocked() map[string]loggerLevel {
	if l.set == nil {
		l.set = map[string]loggerLevel{rootLogger: {Level: "INFO"}}
	}
	return l.set
}

// Logs reports whether a level is enabled for a logger. The root's name is "".
func (l *Loggers) Logs(name string, level zapcore.Level) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	for ; name != ""; name = name[:max(0, strings.LastIndexByte(name, '.'))] {
		if set, found := l.levelsLocked()[name]; found {
			return level >= levelsByName()[set.Level]
		}
	}
	return level >= levelsByName()[l.levelsLocked()[rootLogger].Level]
}

func (l *Loggers) list() map[string]loggerLevel {
	l.mu.Lock()
	defer l.mu.Unlock()
	return maps.Clone(l.levelsLocked())
}

func (c rest) listLoggers(*http.Request) (reply, error) { return ok(c.Loggers.list()), nil }

func (c rest) getLogger(r *http.Request) (reply, error) {
	level, found := c.Loggers.list()[r.PathValue("logger")]
	if !found {
		return reply{}, newProblem(http.StatusNotFound, "Logger %s not found.", r.PathValue("logger"))
	}
	return ok(level), nil
}

// setLogger sets a level on this node or, with scope=cluster, on all nodes.
func (c rest) setLogger(r *http.Request) (reply, error) {
	body, err := readObject(r)
	if err != nil {
		return reply{}, err
	}
	if isNull(body["level"]) {
		return reply{}, badRequest("Desired 'level' parameter was not specified in request.")
	}
	level, err := parseScalar("level", body["level"])
	if err != nil {
		return reply{}, err
	}
	name := r.PathValue("logger")
	changed, known := c.Loggers.Set(name, level)
	if !known {
		return reply{}, newProblem(http.StatusNotFound, "invalid log level '%s'.", level)
	}
	everywhere := strings.EqualFold(r.URL.Query().Get("scope"), "cluster")
	c.Logger.Info("a log level was changed over HTTP", zap.String("name", name), zap.String("to", level), zap.Bool("cluster", everywhere),
		zap.String("user", c.Access.Name(r)), zap.String("remote", r.RemoteAddr))
	if everywhere {
		return reply{code: http.StatusNoContent}, c.Worker.SetLogger(r.Context(), name, level)
	}
	return ok(changed), nil
}
