package signal

import (
	"encoding/json"

	"cdcd/internal/base/message"
)

// SnapshotCommand returns the shell command that requests an incremental snapshot from a
// running connector. The collections are regular expressions, as in data-collections.
func SnapshotCommand(connector string, collections ...string) string {
	return snapshotCommand(connector, map[string]any{"data-collections": collections})
}

// BlockingSnapshotCommand returns the shell command that requests a blocking snapshot from a
// running connector. The collections are regular expressions.
func BlockingSnapshotCommand(connector string, collections ...string) string {
	return snapshotCommand(connector, map[string]any{"data-collections": collections, "type": "blocking"})
}

func snapshotCommand(connector string, fields map[string]any) string {
	data, _ := json.Marshal(fields) // cannot fail for strings
	return message.Command("connectors signal", "--type execute-snapshot --data "+message.ShellWord(string(data)), connector)
}
