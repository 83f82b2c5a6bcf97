package cluster

import (
	"fmt"

	"github.com/klauspost/compress/zstd"

	"cdcd/offsets"
)

// maxDefinition limits the uncompressed size of a table definition, in bytes.
const maxDefinition = 16 << 20

// compressor compresses table definitions. It is safe for concurrent use. A node has only one,
// because an encoder uses megabytes of memory.
type compressor struct {
	enc *zstd.Encoder
	dec *zstd.Decoder
}

func newCompressor() (*compressor, error) {
	enc, err := zstd.NewWriter(nil, zstd.WithEncoderConcurrency(1), zstd.WithWindowSize(1<<20),
		zstd.WithLowerEncoderMem(true), zstd.WithEncoderLevel(zstd.SpeedBetterCompression))
	if err != nil {
		return nil, err
	}
	dec, err := zstd.NewReader(nil, zstd.WithDecoderConcurrency(0), zstd.WithDecoderMaxMemory(maxDefinition))
	if err != nil {
		return nil, err
	}
	return &compressor{enc: enc, dec: dec}, nil
}

// compressTable hashes and compresses a table definition for the raft log. If stored(hash) is
// true, the cluster already has the definition, so the result holds only the version and the
// hash.
func (p *compressor) compressTable(t Table, stored func(offsets.Hash) bool) (offsets.Table, error) {
	if len(t.Definition) > maxDefinition {
		return offsets.Table{}, fmt.Errorf("%w: the definition of table version %d has %d bytes, more than the limit of %d bytes",
			offsets.ErrInvalid, t.Version, len(t.Definition), maxDefinition)
	}
	packed := offsets.Table{Version: t.Version, Hash: offsets.HashOf(t.Definition)}
	if !stored(packed.Hash) {
		packed.Definition = p.enc.EncodeAll(t.Definition, nil)
	}
	return packed, nil
}

// StoredTable is an entry of a connector's schema history: a version number and a compressed
// table definition.
type StoredTable struct {
	table      offsets.Table
	compressor *compressor
}

// Version returns the entry's version number in the connector's schema history.
func (k StoredTable) Version() offsets.TableVersion { return k.table.Version }

// Hash returns the hash of the definition. Equal definitions have equal hashes.
func (k StoredTable) Hash() offsets.Hash { return k.table.Hash }

// Definition returns the decompressed definition, or [offsets.ErrCorrupt].
func (k StoredTable) Definition() ([]byte, error) {
	content, err := k.compressor.dec.DecodeAll(k.table.Definition, nil)
	if err != nil {
		return nil, fmt.Errorf("%w: decompress the definition of table version %d: %w", offsets.ErrCorrupt, k.table.Version, err)
	}
	if offsets.HashOf(content) != k.table.Hash {
		return nil, fmt.Errorf("%w: the definition of table version %d does not match its stored hash", offsets.ErrCorrupt, k.table.Version)
	}
	return content, nil
}
