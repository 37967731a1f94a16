package main

import (
	"fmt"

	"github.com/anishathalye/porcupine"
)

// register is the model of one key: a number that starts at 0.
// An unknown operation has no end, so the order in which it never takes effect is the one that puts it last.
var register = porcupine.Model{
	Init: func() any { return int64(0) },
	Step: func(state, input, _ any) (bool, any) {
		current, o := state.(int64), input.(*operation)
		switch {
		case o.op == "read":
			return o.value == current, current
		case o.outcome == "mismatch":
			return o.expected != current, current
		case o.op == "write" || o.expected == current:
			return true, o.value
		default:
			return o.isUnknown(), current
		}
	},
	DescribeOperation: func(input, _ any) string {
		o := input.(*operation)
		text := fmt.Sprintf("%s %d", o.op, o.value)
		if o.op == "cas" {
			text = fmt.Sprintf("cas %d to %d", o.expected, o.value)
		}
		if o.isUnknown() {
			return text + ": unknown"
		}
		return text + ": " + o.outcome
	},
}

// relevant converts one key's operations for Porcupine. It omits those without an effect, and unknown writes that
// no response can depend on, since each would double the search. Such a write may never have happened, so its
// omission cannot hide a violation.
func relevant(history []*operation) []porcupine.Operation {
	observed, mismatched := map[int64]bool{}, map[int64]bool{}
	for _, o := range history {
		if o.op == "read" && o.outcome == "ok" {
			observed[o.value] = true
		} else if o.op == "cas" {
			observed[o.expected] = true
			mismatched[o.expected] = mismatched[o.expected] || o.outcome == "mismatch"
		}
	}
	var operations []porcupine.Operation
	var rowEnds []int64
	for _, o := range history {
		mayExplainMismatch := o.op == "cas" && mismatched[o.expected] || o.op == "write" && len(mismatched) > 0
		mayMatter := o.op != "read" && (observed[o.value] || mayExplainMismatch)
		if o.outcome == "failed" || o.isUnknown() && !mayMatter {
			continue
		}
		// The drawing has a row for each client, in which operations must not overlap.
		row := 0
		for row < len(rowEnds) && rowEnds[row] >= o.start {
			row++
		}
		if row == len(rowEnds) {
			rowEnds = append(rowEnds, 0)
		}
		rowEnds[row] = o.end
		operations = append(operations, porcupine.Operation{ClientId: row, Input: o, Call: o.start, Return: o.end})
	}
	return operations
}
