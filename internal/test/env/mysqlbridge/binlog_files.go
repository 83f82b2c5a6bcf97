package mysqlbridge

import (
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/go-mysql-org/go-mysql/replication"

	"cdcd/internal/test/env/mysqltest"
)

type binlogFile struct {
	name string
	data []byte
}

// events returns a slice of f.data for each event.
func (f binlogFile) events() (events [][]byte) {
	for rest := f.data[len(replication.BinLogFileHeader):]; len(rest) > 0; {
		size := binary.LittleEndian.Uint32(rest[sizeField:])
		events, rest = append(events, rest[:size]), rest[size:]
	}
	return events
}

func readBinlogFiles(process *mysqltest.Server) (files []binlogFile, _ error) {
	names, err := process.Binlogs()
	for _, name := range names {
		data, err := process.ReadBinlog(name)
		if err != nil {
			return nil, err
		}
		files = append(files, binlogFile{name, data})
	}
	return files, err
}

// replaceBinlogFiles replaces the binlog of a stopped process.
func replaceBinlogFiles(process *mysqltest.Server, files []binlogFile) error {
	dir, err := process.DataDir()
	if err != nil {
		return err
	}
	old, err := filepath.Glob(filepath.Join(dir, "binlog.*"))
	for _, path := range old {
		err = errors.Join(err, os.Remove(path))
	}
	var index []byte
	for _, file := range files {
		index = fmt.Appendf(index, "./%s\n", file.name)
		err = errors.Join(err, os.WriteFile(filepath.Join(dir, file.name), file.data, 0o666))
	}
	return errors.Join(err, os.WriteFile(filepath.Join(dir, "binlog.index"), index, 0o666))
}

// retimeBinlogFile sets the time of all events in the file that an idle process created at startup,
// when no session could set its clock.
func retimeBinlogFile(process *mysqltest.Server, name string, now time.Time) error {
	const startTimeField = headerSize + 2 + 50 // after the versions in a format description
	dir, err := process.DataDir()
	if err != nil {
		return err
	}
	data, err := process.ReadBinlog(name)
	if err != nil {
		return err
	}
	le, seconds := binary.LittleEndian, uint32(now.Unix())
	events := binlogFile{name, data}.events()
	le.PutUint32(events[0][startTimeField:], seconds)
	for _, event := range events {
		le.PutUint32(event, seconds)
		updateChecksum(event)
	}
	return os.WriteFile(filepath.Join(dir, name), data, 0o666)
}
