// Judges by Porcupine whether histories are linearizable: whether each operation can have happened at one moment between its call and its
// return, so that all of them together are what a single copy would have answered.
//
//	go run . [-pictures DIRECTORY] < history.jsonl
//
// A line is an operation:
//
//	{"key": "food 1", "client": 0, "call": 10, "return": 20, "input": {"kind": "write", "value": 7}, "output": {"version": 2, "value": 7}}
//
// The times are nanoseconds of one clock. An output is the aggregate after the operation, or "rejected", or "unknown" where no answer came.
package main

import (
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"io"
	"math"
	"os"
	"path/filepath"
	"sort"
	"time"

	"github.com/anishathalye/porcupine"
)

// An aggregate has the value that was written last, and counts its changes. A history begins with a new one: version 1, value 0.
type aggregate struct {
	Version int64
	Value   int64
}

type input struct {
	Kind  string // "read" or "write"
	Value int64
	If    *int64 // a write: only if the aggregate is at this version
}

type output struct {
	aggregate
	rejected bool
	unknown bool
}

func (o *output) UnmarshalJSON(text []byte) error {
	switch string(text) {
	case `"rejected"`:
		o.rejected = true
	case `"unknown"`:
		o.unknown = true
	default:
		return json.Unmarshal(text, &o.aggregate)
	}
	return nil
}

type operation struct {
	Key          string
	Client       int
	Call, Return int64
	Input        input
	Output       output
}

// step is the model: what an aggregate does if it is asked for one thing at a time.
func step(before aggregate, in input, out output) (bool, aggregate) {
	after := before
	rejected := in.If != nil && *in.If != before.Version
	if in.Kind == "write" && !rejected {
		after = aggregate{before.Version + 1, in.Value}
	}
	if out.unknown {
		return true, after
	}
	return out.rejected == rejected && (rejected || out.aggregate == after), after
}

func describe(in input, out output) string {
	text := in.Kind
	if in.Kind == "write" {
		text = fmt.Sprintf("write %d", in.Value)
	}
	if in.If != nil {
		text += fmt.Sprintf(" if version %d", *in.If)
	}
	switch {
	case out.unknown:
		return text + ": no answer"
	case out.rejected:
		return text + ": rejected"
	}
	return fmt.Sprintf("%s: version %d, value %d", text, out.Version, out.Value)
}

var model = porcupine.Model{
	Init: func() interface{} { return aggregate{Version: 1} },
	Step: func(state, in, out interface{}) (bool, interface{}) {
		return step(state.(aggregate), in.(input), out.(output))
	},
	DescribeOperation: func(in, out interface{}) string { return describe(in.(input), out.(output)) },
	DescribeState:     func(state interface{}) string { return fmt.Sprintf("%+v", state) },
}

func read(from io.Reader) (map[string][]porcupine.Operation, error) {
	histories := map[string][]porcupine.Operation{}
	for lines := json.NewDecoder(from); ; {
		var o operation
		if err := lines.Decode(&o); errors.Is(err, io.EOF) {
			return histories, nil
		} else if err != nil {
			return nil, err
		}
		// Without an answer, a write may happen at any later time. After all others is as good as never: nobody sees it.
		if o.Output.unknown {
			o.Return = math.MaxInt64
		}
		histories[o.Key] = append(histories[o.Key],
			porcupine.Operation{ClientId: o.Client, Input: o.Input, Call: o.Call, Output: o.Output, Return: o.Return})
	}
}

func main() {
	pictures := flag.String("pictures", "", "a directory for a page about each history that is not linearizable")
	timeout := flag.Duration("timeout", 20*time.Second, "how long to look at one history")
	flag.Parse()
	histories, err := read(os.Stdin)
	if err != nil {
		fmt.Fprintln(os.Stderr, "The history cannot be read:", err)
		os.Exit(2)
	}
	var keys []string
	for key := range histories {
		keys = append(keys, key)
	}
	sort.Strings(keys)
	status := 0
	for _, key := range keys {
		result, info := porcupine.CheckOperationsVerbose(model, histories[key], *timeout)
		switch result {
		case porcupine.Ok:
			continue
		case porcupine.Unknown:
			fmt.Printf("%s: nobody knows whether it is linearizable, as %v were too short.\n", key, *timeout)
		case porcupine.Illegal:
			fmt.Printf("%s is not linearizable.\n", key)
			if *pictures != "" {
				if err := porcupine.VisualizePath(model, info, filepath.Join(*pictures, key+".html")); err != nil {
					fmt.Fprintln(os.Stderr, err)
				}
			}
		}
		status = 1
	}
	os.Exit(status)
}
