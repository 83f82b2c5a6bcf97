package stdout

import (
	"bufio"
	"context"
	"encoding/hex"
	"encoding/json"
	"io"
	"unicode/utf8"

	"cdcd/event"
	"cdcd/sink/format"
	"cdcd/sink/target"
)

// Options configures a Stdout.
type Options struct {
	Pretty   bool // print human-readable text instead of JSON lines
	Max      int  // records to print; 0 for all
	OnCommit func(event.State)
}

// Stdout prints records to a terminal, pipe or file. It is not safe for concurrent use.
type Stdout struct {
	w       *bufio.Writer
	opts    Options
	printed int
	n       uint64 // sequence number of the last Commit (event.State.N)
	line    []byte
}

// New returns a sink that prints to w. The caller is responsible for closing w.
func New(w io.Writer, o Options) *Stdout {
	if o.OnCommit == nil {
		o.OnCommit = func(event.State) {}
	}
	return &Stdout{w: bufio.NewWriter(w), opts: o}
}

// Takeover asks o to confirm that this process may run the connector. Later commits are
// numbered after the last commit that o has stored.
func (s *Stdout) Takeover(ctx context.Context, o target.Owner) error {
	g, err := target.TakeoverWithoutFencing(ctx, o)
	s.n = g.N
	return err
}

// Append prints the records of b. It returns ErrMax once Options.Max records have been printed.
func (s *Stdout) Append(_ context.Context, b *format.Batch) error {
	for i := range b.Records {
		if s.reachedMax() {
			break
		}
		s.line = s.appendRecord(s.line[:0], b, i)
		s.printed++
		if _, err := s.w.Write(s.line); err != nil {
			return err
		}
	}
	if err := s.w.Flush(); err != nil {
		return err
	}
	if s.reachedMax() {
		return target.ErrMax
	}
	return nil
}

func (s *Stdout) reachedMax() bool { return s.opts.Max > 0 && s.printed >= s.opts.Max }

// Commit calls OnCommit immediately, because Append has already printed the records.
func (s *Stdout) Commit(_ context.Context, state event.State) error {
	s.n++
	state.N = s.n
	s.opts.OnCommit(state)
	return nil
}

// Flush flushes the output buffer.
func (s *Stdout) Flush(context.Context) error { return s.w.Flush() }

// Wait blocks until ctx is done and returns nil, because Stdout has no background work that
// could fail.
func (*Stdout) Wait(ctx context.Context) error {
	<-ctx.Done()
	return nil
}

// Examine returns an empty report, because printing has no requirements to check.
func (*Stdout) Examine(context.Context, target.Needs) target.Report { return target.Report{} }

// Close flushes the output buffer. It does not close the underlying writer.
func (s *Stdout) Close() error { return s.w.Flush() }

func (s *Stdout) appendRecord(dst []byte, b *format.Batch, i int) []byte {
	topic, key, value := b.Records[i].Topic.Name, b.Key(i), b.Value(i)
	if s.opts.Pretty && b.Records[i].Rejection != 0 {
		return appendPlain(dst, topic, key, value)
	}
	if s.opts.Pretty {
		return appendPretty(dst, topic, key, value)
	}
	dst = append(dst, `{"topic":`...)
	dst = appendQuoted(dst, topic)
	dst = append(dst, `,"key":`...)
	dst = appendJSON(dst, key)
	dst = append(dst, `,"value":`...)
	dst = appendJSON(dst, value)
	return append(dst, "}\n"...)
}

// appendJSON appends b as a JSON value. Text that is not JSON becomes a string, and binary data
// becomes a base64 string.
func appendJSON(dst, b []byte) []byte {
	switch {
	case b == nil:
		return append(dst, "null"...)
	case !utf8.Valid(b):
		quoted, _ := json.Marshal(b) // marshaling bytes cannot fail
		return append(dst, quoted...)
	case json.Valid(b):
		return appendEscaped(dst, b)
	}
	return appendQuoted(dst, string(b))
}

// appendEscaped appends valid JSON as one line that is safe on a terminal. The result
// decodes to the same value.
func appendEscaped(dst, text []byte) []byte {
	start := 0
	for i := 0; i < len(text); {
		if c := text[i]; c >= ' ' && c <= '~' {
			i++
			continue
		}
		r, size := utf8.DecodeRune(text[i:])
		if affectsTerminal(r) {
			dst, start = append(dst, text[start:i]...), i+size
			// In valid JSON, a character below 0x20 can only be white space between tokens, so
			// a space can replace it.
			if r < ' ' {
				dst = append(dst, ' ')
			} else {
				dst = hex.AppendEncode(append(dst, `\u`...), []byte{byte(r >> 8), byte(r)})
			}
		}
		i += size
	}
	return append(dst, text[start:]...)
}

func appendQuoted(dst []byte, s string) []byte {
	quoted, _ := json.Marshal(s) // marshaling a string cannot fail
	return appendEscaped(dst, quoted)
}
