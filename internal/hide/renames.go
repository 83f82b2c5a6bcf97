package hide

import (
	"slices"

	"cdcd/schema"
)

// CollapseRenames returns the first and last name of each table that ends a statement with another name.
func CollapseRenames(steps []schema.Rename) (renames []schema.Rename) {
	for _, step := range steps {
		if i := slices.IndexFunc(renames, func(r schema.Rename) bool { return r.To == step.From }); i >= 0 {
			renames[i].To = step.To
		} else {
			renames = append(renames, step)
		}
	}
	return slices.DeleteFunc(renames, func(r schema.Rename) bool { return r.From == r.To })
}
