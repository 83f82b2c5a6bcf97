package format

import "cdcd/sink/shape"

// KeyPrinter returns the serializer for the keys of change topics, or of contracts. It is for use within cdcd.
func (enc *Encoder) KeyPrinter(forContract bool) shape.Printer {
	if forContract {
		return contractPrinter(enc.key)
	}
	return enc.key
}
