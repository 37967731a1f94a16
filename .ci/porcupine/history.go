package main

import (
	"bufio"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math"
)

// An event is one line of a history. Pointers tell a missing number from 0.
type event struct {
	ID, Nanos, Expected, Value *int64
	Event, Setting, Key, Op    string
}

// An operation is a call together with its return.
type operation struct {
	setting, key, op, outcome   string
	expected, value, start, end int64
}

// readHistory returns the operations in the order of their calls.
func readHistory(in io.Reader) ([]*operation, error) {
	var history []*operation
	byID := map[int64]*operation{}
	lines := bufio.NewScanner(in)
	for number, now := 1, int64(0); lines.Scan(); number++ {
		var e event
		err := json.Unmarshal(lines.Bytes(), &e)
		switch {
		case err != nil:
		case e.ID == nil || e.Nanos == nil:
			err = errors.New("id or nanos is missing")
		case *e.Nanos < now:
			err = fmt.Errorf("nanos %d is below %d", *e.Nanos, now)
		case e.Event != "call":
			err = finish(byID[*e.ID], e)
		case byID[*e.ID] != nil:
			err = fmt.Errorf("id %d has two calls", *e.ID)
		default:
			byID[*e.ID], err = begin(e)
			history = append(history, byID[*e.ID])
		}
		if err != nil {
			return nil, fmt.Errorf("line %d: %w", number, err)
		}
		now = *e.Nanos
	}
	if lines.Err() == nil && len(history) == 0 {
		return nil, errors.New("the history is empty")
	}
	return history, lines.Err()
}

func begin(call event) (*operation, error) {
	o := &operation{setting: call.Setting, key: call.Key, op: call.Op, start: *call.Nanos, end: math.MaxInt64}
	switch {
	case o.setting == "" || o.key == "":
		return nil, errors.New("setting or key is missing")
	case o.op == "read":
	case o.op != "write" && o.op != "cas":
		return nil, fmt.Errorf("op %q is not read, write or cas", o.op)
	case call.Value == nil:
		return nil, errors.New("value is missing")
	case o.op == "write":
		o.value = *call.Value
	case call.Expected == nil:
		return nil, errors.New("expected is missing")
	default:
		o.expected, o.value = *call.Expected, *call.Value
	}
	return o, nil
}

func finish(o *operation, result event) error {
	switch {
	case o == nil || o.outcome != "":
		return fmt.Errorf("id %d has no open call", *result.ID)
	case result.Event == "ok" && o.op == "read":
		if result.Value == nil {
			return errors.New("value is missing")
		}
		o.value = *result.Value
	case result.Event == "ok", result.Event == "failed", result.Event == "unknown":
	case result.Event != "mismatch" || o.op != "cas":
		return fmt.Errorf("event %q cannot end a %s", result.Event, o.op)
	}
	o.outcome = result.Event
	if !o.isUnknown() {
		o.end = *result.Nanos
	}
	return nil
}

// isUnknown reports whether the operation may take effect at any time after its call, or never.
func (o *operation) isUnknown() bool {
	return o.outcome == "unknown" || o.outcome == ""
}
