package spill

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/sha256"
)

// newCipher derives the cipher of a sorter's files from a secret.
func newCipher(secret string) cipher.AEAD {
	key := sha256.Sum256([]byte(secret))
	block, _ := aes.NewCipher(key[:])              // the key has a valid length
	aead, _ := cipher.NewGCMWithRandomNonce(block) // the block cipher is AES
	return aead
}

// seal appends the encrypted data to dst.
func (s *Sorter) seal(dst, data []byte) []byte {
	return s.aead.Seal(dst, nil, data, nil) //nolint:gosec // this AEAD generates its own random nonce
}

// unseal decrypts data in place.
func (s *Sorter) unseal(data []byte) ([]byte, error) { return s.aead.Open(data[:0], nil, data, nil) }
