package simulation

// The values of the option profile.
const (
	damageProfile = "damage" // any action may occur, and cdcd must report the damage
	strictProfile = "strict" // no fault may leave a trace
)

// profileOf returns the profile of a seed's scenario.
func profileOf(seed uint64) string {
	if seed%2 == 0 {
		return strictProfile
	}
	return damageProfile
}

func (s settings) isStrict() bool { return s["profile"] == strictProfile }

// partitions returns the number of partitions of a table's topic.
func (s settings) partitions() int {
	if s.isStrict() {
		return 3
	}
	return 1
}
