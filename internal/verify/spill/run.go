package spill

import (
	"encoding/binary"
	"fmt"
	"slices"

	"cdcd/internal/problem"
)

// A block consists of a length and an encrypted payload, which contains entries with varint lengths.
const (
	blockSize   = 32 << 10
	blockHeader = 4
)

// run is a section of a file that contains sorted entries in blocks.
type run struct{ Start, Size int64 }

// source returns the next entry, which is valid until the next call, or false at the end.
type source func() ([]byte, bool, error)

func (s *Sorter) writeRun(start int64, entries source) (run, error) {
	r := run{Start: start}
	var payload, block []byte
	for {
		entry, ok, err := entries()
		if err != nil {
			return run{}, err
		}
		if len(payload) > 0 && (!ok || len(payload)+len(entry) > blockSize) {
			block = s.seal(binary.BigEndian.AppendUint32(block[:0], uint32(len(payload)+s.aead.Overhead())), payload)
			if _, err := s.writeBlock(block, r.Start+r.Size); err != nil {
				return run{}, err
			}
			r.Size += int64(len(block))
			payload = payload[:0]
		}
		if !ok {
			return r, nil
		}
		payload = append(binary.AppendUvarint(payload, uint64(len(entry))), entry...)
	}
}

func (s *Sorter) readRun(r run) source {
	var block, rest []byte
	return func() (entry []byte, ok bool, err error) {
		if len(rest) == 0 {
			if r.Size == 0 {
				return nil, false, nil
			}
			if block, err = s.readBlock(&r, block); err != nil {
				return nil, false, problem.Kind{Advice: problem.Advise("run the command again")}.Errorf("cannot read %s: %w", s.file.Name(), err)
			}
			rest = block
		}
		size, n := binary.Uvarint(rest)
		entry, rest = rest[n:n+int(size)], rest[n+int(size):]
		return entry, true, nil
	}
}

// readBlock reads the first block's payload into buf, and removes the block from r.
func (s *Sorter) readBlock(r *run, buf []byte) ([]byte, error) {
	var header [blockHeader]byte
	if _, err := s.file.ReadAt(header[:], r.Start); err != nil {
		return nil, err
	}
	size := int64(binary.BigEndian.Uint32(header[:]))
	if size == 0 || size > r.Size-blockHeader {
		return nil, fmt.Errorf("the temporary file is corrupt: invalid block length at byte %d", r.Start)
	}
	buf = slices.Grow(buf[:0], int(size))[:size]
	if _, err := s.file.ReadAt(buf, r.Start+blockHeader); err != nil {
		return nil, err
	}
	buf, err := s.unseal(buf)
	if err != nil {
		return nil, fmt.Errorf("checksum mismatch at byte %d", r.Start)
	}
	r.Start += blockHeader + size
	r.Size -= blockHeader + size
	return buf, nil
}
