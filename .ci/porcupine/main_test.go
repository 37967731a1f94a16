package main

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

// check works on a temporary file, because the drawing appears beside it.
func check(t *testing.T, history string, timeout time.Duration) (isOk bool, output string, drawings int) {
	path := filepath.Join(t.TempDir(), "history")
	if err := os.WriteFile(path, []byte(history), 0o600); err != nil {
		t.Fatal(err)
	}
	var out strings.Builder
	isOk, err := checkFile(path, timeout, &out)
	if err != nil {
		out.WriteString(err.Error())
	}
	files, _ := filepath.Glob(path + ".*.html")
	return isOk, out.String(), len(files)
}

func TestEachHistoryGetsItsVerdict(t *testing.T) {
	for name, verdict := range map[string]string{
		"legal":                 "ok",
		"late-writes":           "ok",
		"unknown-cas-wins":      "ok",
		"stale-read":            "VIOLATION",
		"unknown-write-is-lost": "VIOLATION",
		"failed-write-is-read":  "VIOLATION",
		"wrong-cas":             "VIOLATION",
		"wrong-mismatch":        "VIOLATION",
		"nothing-written":       "UNKNOWN",
	} {
		history, err := os.ReadFile("testdata/" + name + ".jsonl")
		if err != nil {
			t.Fatal(err)
		}
		isOk, output, drawings := check(t, string(history), time.Hour)
		isDrawn := drawings == 1
		if !strings.HasPrefix(output, verdict) || isOk != (verdict == "ok") || isDrawn != (verdict == "VIOLATION") {
			t.Errorf("%s: want %s, got %v, %d drawings and %s", name, verdict, isOk, drawings, output)
		}
	}
}

func TestMalformedHistoriesAreRejected(t *testing.T) {
	const call = `{"id":1,"nanos":5,"event":"call","setting":"s","key":"k",`
	const read = call + `"op":"read"}` + "\n"
	for _, c := range [][2]string{
		{"", "the history is empty"},
		{"{}", "line 1: id or nanos is missing"},
		{read + `{"id":1,"nan`, "line 2: unexpected end"},
		{read + read, "line 2: id 1 has two calls"},
		{call + `"op":"add"}`, `line 1: op "add" is not`},
		{call + `"op":"write"}`, "line 1: value is missing"},
		{call + `"op":"cas","value":1}`, "line 1: expected is missing"},
		{read + `{"id":1,"nanos":6,"event":"ok"}`, "line 2: value is missing"},
		{read + `{"id":2,"nanos":6,"event":"failed"}`, "line 2: id 2 has no open call"},
		{read + `{"id":1,"nanos":4,"event":"failed"}`, "line 2: nanos 4 is below 5"},
		{read + `{"id":1,"nanos":6,"event":"mismatch"}`, `line 2: event "mismatch" cannot end a read`},
	} {
		if isOk, output, _ := check(t, c[0], time.Hour); isOk || !strings.HasPrefix(output, c[1]) {
			t.Errorf("%s: want %s, got %v and %s", c[0], c[1], isOk, output)
		}
	}
}

// No order of 60 concurrent writes explains the read, and no machine can try them all.
func TestATimeoutIsNoSuccess(t *testing.T) {
	var calls, returns string
	for id := 1; id <= 60; id++ {
		calls += fmt.Sprintf(
			`{"id":%d,"nanos":1,"event":"call","setting":"s","key":"k","op":"write","value":%[1]d}`+"\n", id)
		returns += fmt.Sprintf(`{"id":%d,"nanos":2,"event":"ok"}`+"\n", id)
	}
	read := `{"id":0,"nanos":3,"event":"call","setting":"s","key":"k","op":"read"}
{"id":0,"nanos":4,"event":"ok","value":99}`
	isOk, output, _ := check(t, calls+returns+read, time.Millisecond)
	if isOk || !strings.HasPrefix(output, "UNKNOWN") || !strings.Contains(output, "k took longer than 1ms") {
		t.Errorf("got %v and %s", isOk, output)
	}
}
