// Checks a history of `coterie verify --history` with Porcupine, and prints a verdict for each setting.
package main

import (
	"flag"
	"fmt"
	"io"
	"net/url"
	"os"
	"sort"
	"time"

	"github.com/anishathalye/porcupine"
)

func main() {
	timeout := flag.Duration("timeout", time.Minute, "the limit for each key")
	flag.Parse()
	if flag.NArg() != 1 || *timeout <= 0 {
		fmt.Fprintln(os.Stderr, "usage: check [-timeout TIME] FILE, with a TIME above 0")
		os.Exit(2)
	}
	isOk, err := checkFile(flag.Arg(0), *timeout, os.Stdout)
	if err != nil {
		fmt.Fprintf(os.Stderr, "check: %s: %v\n", flag.Arg(0), err)
		os.Exit(2)
	}
	if !isOk {
		os.Exit(1)
	}
}

// checkFile reports whether every setting is ok.
func checkFile(path string, timeout time.Duration, out io.Writer) (bool, error) {
	file, err := os.Open(path)
	if err != nil {
		return false, err
	}
	defer file.Close()
	history, err := readHistory(file)
	if err != nil {
		return false, err
	}
	areAllOk := true
	for _, setting := range groups(history, func(o *operation) string { return o.setting }) {
		name := setting[0].setting
		verdict, reason, err := checkSetting(setting, timeout, path+"."+url.PathEscape(name)+".html")
		fmt.Fprintf(out, "%-9s %s: %s\n", verdict, name, summary(setting))
		if err != nil {
			return false, err
		}
		if verdict != "ok" {
			fmt.Fprintf(out, "%-9s %s\n", "", reason)
			areAllOk = false
		}
	}
	return areAllOk, nil
}

// checkSetting stops at the first key with a violation, and draws it.
func checkSetting(history []*operation, timeout time.Duration, drawing string) (verdict, reason string, err error) {
	verdict, reason = "UNKNOWN", "no read returned a written value"
	for _, o := range history {
		if o.op == "read" && o.value != 0 {
			verdict, reason = "ok", ""
		}
	}
	for _, key := range groups(history, func(o *operation) string { return o.key }) {
		switch result, info := porcupine.CheckOperationsVerbose(register, relevant(key), timeout); result {
		case porcupine.Illegal:
			reason = fmt.Sprintf("%s is not linearizable: see %s", key[0].key, drawing)
			return "VIOLATION", reason, porcupine.VisualizePath(register, info, drawing)
		case porcupine.Unknown:
			verdict, reason = "UNKNOWN", fmt.Sprintf("%s took longer than %v", key[0].key, timeout)
		}
	}
	return verdict, reason, nil
}

func summary(history []*operation) string {
	var reads, writes, mismatches, unknown, failed int
	for _, o := range history {
		switch {
		case o.isUnknown():
			unknown++
		case o.outcome == "failed":
			failed++
		case o.outcome == "mismatch":
			mismatches++
		case o.op == "read":
			reads++
		default:
			writes++
		}
	}
	return fmt.Sprintf("%d reads, %d writes, %d mismatches, %d unknown, %d failed",
		reads, writes, mismatches, unknown, failed)
}

// groups splits a history by name. The groups are sorted by it, and keep the order of their operations.
func groups(history []*operation, name func(*operation) string) [][]*operation {
	byName := map[string][]*operation{}
	for _, o := range history {
		byName[name(o)] = append(byName[name(o)], o)
	}
	var result [][]*operation
	for _, group := range byName {
		result = append(result, group)
	}
	sort.Slice(result, func(i, j int) bool { return name(result[i][0]) < name(result[j][0]) })
	return result
}
