// Package layers contains only tests. They check the imports of the module against layers.txt.
package layers
