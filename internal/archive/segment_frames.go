package archive

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/hkdf"
	"crypto/rand"
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"io"
	"slices"
)

const (
	segmentMagic   = "CDCDSEG"
	segmentVersion = 1
	saltSize       = 32
	preambleSize   = len(segmentMagic) + 1 + len(keyID{}) + saltSize

	tagSize       = 16
	lengthSize    = 4 + tagSize // a frame's encrypted length
	frameOverhead = lengthSize + tagSize

	maxHeaderSize = 64 << 20 // a header contains two GTID sets
	maxFrameSize  = 2 << 20  // the limit for any other frame
)

// frameCipher encrypts or decrypts the frames of one segment.
type frameCipher struct {
	preamble []byte
	aead     cipher.AEAD
	buffer   [12]byte // for the nonce
}

func newPreamble(k key) []byte {
	salt := make([]byte, saltSize)
	_, _ = rand.Read(salt) // never fails
	return slices.Concat([]byte(segmentMagic), []byte{segmentVersion}, k.id[:], salt)
}

// newFrameCipher derives a key that depends on the whole preamble and on the segment's name.
func newFrameCipher(k key, preamble []byte, name Name) (*frameCipher, error) {
	secret, err := hkdf.Key(sha256.New, k.secret, preamble, name.String(), keySize)
	if err != nil {
		return nil, err
	}
	block, err := aes.NewCipher(secret)
	if err != nil {
		return nil, err
	}
	aead, err := cipher.NewGCM(block)
	return &frameCipher{preamble: preamble, aead: aead}, err
}

func (c *frameCipher) nonce(counter uint64) []byte {
	binary.LittleEndian.PutUint64(c.buffer[:], counter)
	return c.buffer[:]
}

// appendFrame encrypts content. Each frame number must be used only once.
func (c *frameCipher) appendFrame(dst []byte, number uint64, content []byte) []byte {
	start := len(dst)
	dst = binary.LittleEndian.AppendUint32(slices.Grow(dst, len(content)+frameOverhead), uint32(len(content)))
	dst = c.aead.Seal(dst[:start], c.nonce(2*number), dst[start:], nil)
	return c.aead.Seal(dst, c.nonce(2*number+1), content, nil)
}

// frameReader authenticates and decrypts a download.
type frameReader struct {
	source io.Reader
	cipher *frameCipher
	keyID  keyID
	number uint64 // the next frame to read
}

func newFrameReader(source io.Reader, keys []key, name Name) (*frameReader, error) {
	r := &frameReader{source: source}
	preamble, err := r.readBytes(preambleSize)
	if err != nil {
		return nil, err
	}
	if string(preamble[:len(segmentMagic)]) != segmentMagic {
		return nil, damageError("it does not begin with " + segmentMagic)
	}
	if version := preamble[len(segmentMagic)]; version != segmentVersion {
		return nil, fmt.Errorf("%w %d; upgrade cdcd", ErrVersion, version)
	}
	r.keyID = keyID(preamble[len(segmentMagic)+1:])
	i := slices.IndexFunc(keys, func(k key) bool { return k.id == r.keyID })
	if i < 0 {
		return nil, fmt.Errorf("%w %s; add that key to cdcd.archive.keys", ErrUnknownKey, r.keyID)
	}
	r.cipher, err = newFrameCipher(keys[i], preamble, name)
	return r, err
}

// readFrame returns the next frame's content. It authenticates the length before it allocates.
func (r *frameReader) readFrame(limit uint32) ([]byte, error) {
	length, err := r.decrypt(lengthSize, 2*r.number)
	if err != nil {
		return nil, err
	}
	size := binary.LittleEndian.Uint32(length)
	if size > limit {
		return nil, damageError("a frame is too large")
	}
	content, err := r.decrypt(int(size)+tagSize, 2*r.number+1)
	r.number++
	return content, err
}

// readBody returns the frames before the empty one, which must end the object.
func (r *frameReader) readBody() ([][]byte, error) {
	var frames [][]byte
	for {
		frame, err := r.readFrame(maxFrameSize)
		if err != nil {
			return nil, err
		}
		if len(frame) == 0 {
			break
		}
		frames = append(frames, frame)
	}
	n, err := r.fill(make([]byte, 1))
	if n > 0 {
		return nil, damageError("bytes follow its last frame")
	}
	return frames, err
}

func (r *frameReader) decrypt(size int, counter uint64) ([]byte, error) {
	b, err := r.readBytes(size)
	if err != nil {
		return nil, err
	}
	if b, err = r.cipher.aead.Open(b[:0], r.cipher.nonce(counter), b, nil); err != nil {
		return nil, fmt.Errorf("%w: frame %d fails authentication, so the object was modified or renamed", ErrDamaged, r.number)
	}
	return b, nil
}

func (r *frameReader) readBytes(size int) ([]byte, error) {
	b := make([]byte, size)
	n, err := r.fill(b)
	if err == nil && n < size {
		err = damageError("it is truncated")
	}
	return b, err
}

// fill reads until b is full or the object ends. io.ReadFull would return the same error for a
// short object as HTTP does for a broken download.
func (r *frameReader) fill(b []byte) (n int, err error) {
	for n < len(b) && err == nil {
		var read int
		read, err = r.source.Read(b[n:])
		n += read
	}
	if err == nil || err == io.EOF { // A wrapped EOF is a failure.
		return n, nil
	}
	return n, fmt.Errorf("%w: %w", ErrUnavailable, err)
}
