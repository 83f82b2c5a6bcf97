package expression

import "strconv"

// toString returns a value as Groovy prints it.
func (f *frame) toString(v *value) ([]byte, error) {
	if v.isText() {
		return v.bytes, nil
	}
	return f.appendValue(nil, v)
}

func toStringMethod(f *frame, args []value) (value, error) {
	if args[0].class == classString {
		return args[0], nil
	}
	s, err := f.toString(&args[0])
	return stringValue(s), err
}

// appendText appends s to dst. It returns an error if that would exceed the evaluation's memory
// limit.
func (f *frame) appendText(dst, s []byte) ([]byte, error) {
	if err := f.allocate(len(s) + 1); err != nil {
		return nil, err
	}
	return appendString(dst, s), nil
}

// appendValue appends a value as Groovy prints it. It does not support objects whose string
// depends on the JVM, such as a Date, which is printed in the JVM's time zone.
// Source: FormatHelper.toString.
func (f *frame) appendValue(dst []byte, v *value) ([]byte, error) {
	var scratch [32]byte
	switch {
	case v.isText():
		return f.appendText(dst, v.bytes)
	case v.isNull():
		return f.appendText(dst, []byte(v.class.String()))
	case v.class == classBoolean:
		return f.appendText(dst, strconv.AppendBool(scratch[:0], v.flag))
	case v.isNumber():
		return f.appendText(dst, appendNumber(scratch[:0], v))
	case v.isSequence():
		dst, err := f.appendItems(append(dst, '['), v, []byte(", "))
		return append(dst, ']'), err
	case v.class == classStruct:
		return f.appendStruct(dst, v)
	}
	return nil, unsupportedFor(*v)
}

func (f *frame) appendItems(dst []byte, sequence *value, separator []byte) ([]byte, error) {
	err := f.allocate(len("[]"))
	for i := 0; i < sequence.length() && err == nil; i++ {
		if i > 0 {
			if dst, err = f.appendText(dst, separator); err != nil {
				break
			}
		}
		item := sequence.item(i)
		dst, err = f.appendValue(dst, &item)
	}
	return dst, err
}

// appendStruct implements Struct.toString, which omits null fields.
func (f *frame) appendStruct(dst []byte, v *value) ([]byte, error) {
	fields, err := f.readFields(v)
	if err != nil {
		return nil, err
	}
	dst = append(dst, "Struct{"...)
	separator := ""
	for i := range fields {
		switch fields[i].class {
		case classNull:
			continue
		case classByteArray: // Java prints an identity hash, which cannot be reproduced
			return nil, unsupportedFor(fields[i])
		}
		if dst, err = f.appendText(dst, []byte(separator+structSchema(v).Fields[i].Name+"=")); err != nil {
			return nil, err
		}
		if dst, err = f.appendValue(dst, &fields[i]); err != nil {
			return nil, err
		}
		separator = ","
	}
	return append(dst, '}'), nil
}
