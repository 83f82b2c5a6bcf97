package sqlfiles

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"cdcd/internal/base/message"
)

// role is the purpose of a file, according to its name.
type role int

const (
	unversioned role = iota
	versioned
	baseline   // Flyway's B files
	repeatable // Flyway's R files
	callback
	unused // a down or undo migration, or a file that accompanies migrations
)

// file is a classified migration file.
type file struct {
	path, name  string
	role        role
	version     version
	event       string // the event that runs a callback
	description string // orders repeatable migrations and callbacks
	numbered    bool   // the name starts with the version, so the tool is not Flyway
	sections    bool   // annotations may divide the file into up and down sections
	directory   string // the name of a Prisma migration
	program     bool   // the file is not SQL
	data        bool   // the file is XML, YAML or JSON, which implies program
}

// These patterns match a name without its extension.
var (
	flywayName     = regexp.MustCompile(`(?i)^([VUB])(\d+(?:[._]\d+)*)(?:__|$)`)
	repeatableName = regexp.MustCompile(`(?i)^R__`)
	callbackName   = regexp.MustCompile(`(?i)^(?:(?:before|after)(?:Each)?(?:Migrate|Repeatables|Versioned|Undo|Clean|Validate|Baseline|Repair|Info|Connect|CreateSchema|Deploy)(?:Statement|Applied|OperationFinish)?(?:Error)?|createSchema)(?:__|$)`)
	numberedName   = regexp.MustCompile(`^\d+(?:\.\d+)*`)
)

// drizzleSnapshot matches the metadata files that Drizzle numbers like its migrations.
var drizzleSnapshot = regexp.MustCompile(`^\d+_snapshot\.json$`)

var (
	programExtensions   = []string{".go", ".java", ".kt", ".scala", ".groovy", ".class", ".sh", ".bash", ".py", ".ps1", ".bat", ".cmd", ".js", ".ts", ".rb", ".php"}
	dataExtensions      = []string{".xml", ".yaml", ".yml", ".json"}
	companionExtensions = []string{".conf", ".md", ".sum", ".toml"}
)

// classify derives a file's role from its name. A file with an unknown extension is SQL only if
// the user named it.
func classify(path string, named bool) file {
	f := file{path: path, name: filepath.Base(path)}
	stem := strings.TrimSuffix(f.name, filepath.Ext(f.name))
	extension, direction := strings.ToLower(filepath.Ext(f.name)), strings.ToLower(filepath.Ext("."+stem))
	f.data = slices.Contains(dataExtensions, extension)
	f.program = f.data || slices.Contains(programExtensions, extension)
	prefix, description, _ := strings.Cut(stem, "__")
	f.description = strings.ReplaceAll(description, "_", " ")
	parent := filepath.Base(filepath.Dir(path))
	switch flyway := flywayName.FindStringSubmatch(stem); {
	case strings.HasSuffix(f.name, "_test.go"), drizzleSnapshot.MatchString(f.name), slices.Contains(companionExtensions, extension):
		f.role = unused
	case direction == ".down" && flyway == nil:
		f.role = unused
	case extension != ".sql" && direction != ".up" && !f.program:
		f.sections = true
		if !named {
			f.role = unused
		}
	case strings.EqualFold(f.name, "down.sql") && hasPrismaSibling(path):
		f.role = unused
	case strings.EqualFold(f.name, prismaFile) && numberedName.MatchString(parent):
		f.role, f.version = versioned, parseVersion(numberedName.FindString(parent))
		f.numbered, f.sections, f.directory = true, true, parent
	case flyway != nil:
		f.role = map[string]role{"V": versioned, "B": baseline, "U": unused}[strings.ToUpper(flyway[1])]
		f.version = parseVersion(flyway[2])
	case repeatableName.MatchString(stem):
		f.role = repeatable
	case callbackName.MatchString(stem):
		f.role, f.event = callback, prefix
	case numberedName.MatchString(stem):
		f.role, f.version = versioned, parseVersion(numberedName.FindString(stem))
		f.numbered, f.sections = true, direction != ".up"
	case f.program: // such as embed.go
		f.role = unused
	default:
		f.sections = true
	}
	return f
}

// prismaFile is the name of each of Prisma's migrations. Their directories have the versions.
const prismaFile = "migration.sql"

func hasPrismaSibling(path string) bool {
	_, err := os.Stat(filepath.Join(filepath.Dir(path), prismaFile))
	return err == nil
}

// lister collects migration files.
type lister struct {
	ignore []string
	seen   map[string]bool // resolved paths, against overlapping arguments and symlink loops
	files  []file
}

// listFiles returns the migrations in the files and directories.
func listFiles(paths, ignore []string) ([]file, error) {
	l := lister{ignore: ignore, seen: map[string]bool{}}
	for _, path := range paths {
		if path == Stdin {
			l.files = append(l.files, classify(path, true))
		} else if err := l.add(path, true); err != nil {
			return nil, err
		}
	}
	if len(paths) > 0 && len(l.files) == 0 {
		return nil, fmt.Errorf("no migrations found in %s; the check reads only SQL files, and skips down and undo migrations", strings.Join(paths, ", "))
	}
	return l.files, nil
}

func (l *lister) add(path string, named bool) error {
	for _, pattern := range l.ignore {
		if ignored, err := filepath.Match(pattern, filepath.Base(path)); err != nil {
			return fmt.Errorf("--ignore %s: %w", pattern, err)
		} else if ignored {
			return nil
		}
	}
	info, err := os.Stat(path)
	if err != nil {
		return err
	}
	key := filepath.Clean(path)
	if info.IsDir() {
		if key, err = filepath.EvalSymlinks(path); err != nil {
			return err
		}
	}
	if l.seen[key] {
		return nil
	}
	l.seen[key] = true
	if info.IsDir() {
		return l.addDirectory(path)
	}
	switch f := classify(path, named); {
	case f.role != unused:
		l.files = append(l.files, f)
	case f.data && named:
		return f.notSQLError()
	case f.data:
		return rejectChangelog(f)
	}
	return nil
}

// rejectChangelog returns an error if f contains Liquibase change sets, whose files may have any
// name. It accepts a changelog that only includes other files.
func rejectChangelog(f file) error {
	s, err := new(reader).open(f.path)
	if err != nil {
		return fmt.Errorf("%w; if it is not a migration, exclude it with --ignore %s", err, message.ShellWord(f.name))
	}
	if strings.Contains(s.text, "databaseChangeLog") && strings.Contains(s.text, "changeSet") {
		return f.notSQLError()
	}
	return nil
}

func (f file) notSQLError() error {
	return fmt.Errorf("%s: cannot check a migration that is not SQL; review it, then exclude it with --ignore %s", f.path, message.ShellWord(f.name))
}

// addDirectory skips the subdirectories beside numbered files, because only Flyway reads
// subdirectories.
func (l *lister) addDirectory(path string) error {
	entries, err := os.ReadDir(path)
	if err != nil {
		return err
	}
	flat := slices.ContainsFunc(entries, func(e os.DirEntry) bool {
		f := classify(e.Name(), false)
		return f.numbered && !f.data
	})
	for _, e := range entries {
		if strings.HasPrefix(e.Name(), ".") || (flat && e.IsDir()) {
			continue
		}
		if err := l.add(filepath.Join(path, e.Name()), false); err != nil {
			return err
		}
	}
	return nil
}
