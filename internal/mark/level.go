package mark

// HasLevel5 reports whether notes may have the fields and values of level 5.
func (r *Recorder) HasLevel5() bool { return r.hasLevel5() }
