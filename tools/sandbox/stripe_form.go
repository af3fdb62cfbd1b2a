package main

import (
	"net/url"
	"sort"
	"strconv"
	"strings"
	"unicode/utf8"
)

// form holds the parameters of a request to Stripe. Its methods record the first error, and return harmless values after it.
type form struct {
	url.Values
	host, path string
	isLive     bool
	expand     expansions
	refusal    answer
}

func setOf(words string) map[string]bool {
	set := map[string]bool{}
	for _, word := range strings.Fields(words) {
		set[word] = true
	}
	return set
}

func parseForm(r *request, allowed map[string]bool) *form {
	values, err := url.ParseQuery(r.Query + "&" + r.Body)
	f := &form{Values: values, host: r.Host, path: r.Path, isLive: r.isLive}
	if err != nil {
		f.refuse(invalidRequest("", "", "Invalid request body: %v", err))
	}
	for name, given := range values {
		if shape := shapeOf(name); shape == "expand[]" {
			f.expand = append(f.expand, given...)
		} else if !allowed[shape] || shape == "payment_method_types[]" && (r.version == "" || r.version >= "2026-09-30") {
			f.refuse(invalidRequest("parameter_unknown", name, "Received unknown parameter: %s", name))
		} else if given[0] == "" && !strings.HasSuffix(shape, "[*]") {
			f.refuse(invalidRequest("parameter_invalid_empty", name, "You passed an empty string for '%s'.", name))
		}
	}
	return f
}

// shapeOf turns "line_items[0][quantity]" into "line_items[][quantity]", and "metadata[order]" into "metadata[*]".
func shapeOf(name string) string {
	parts := strings.Split(name, "[")
	for i := 1; i < len(parts); i++ {
		if strings.TrimSuffix(parts[i-1], "]") == "metadata" {
			parts[i] = "*]"
		} else if strings.TrimLeft(parts[i], "0123456789") == "]" {
			parts[i] = "]"
		}
	}
	return strings.Join(parts, "[")
}

func (f *form) refuse(refusal answer) {
	if f.refusal.Status == 0 {
		f.refusal = refusal
	}
}

func (f *form) require(names ...string) {
	for _, name := range names {
		if !f.Has(name) {
			f.refuse(invalidRequest("parameter_missing", name, "Missing required param: %s.", name))
		}
	}
}

func (f *form) text(name string, lengthMax int) string {
	if utf8.RuneCountInString(f.Get(name)) > lengthMax {
		f.refuse(invalidRequest("", name, "Invalid string: %s must be at most %d characters", name, lengthMax))
	}
	return f.Get(name)
}

func (f *form) url(name string) string {
	if f.Has(name) && !isWebAddress(f.Get(name)) {
		f.refuse(invalidRequest("url_invalid", name, "Not a valid URL"))
	}
	return f.text(name, 5000)
}

func isWebAddress(text string) bool {
	parsed, err := url.Parse(text)
	return err == nil && parsed.Host != "" && (parsed.Scheme == "http" || parsed.Scheme == "https")
}

func (f *form) oneOf(name string, choices ...string) string {
	if f.Has(name) && !contains(choices, f.Get(name)) {
		f.refuse(invalidRequest("", name, "Invalid %s: must be one of %s", name, strings.Join(choices, ", ")))
	}
	return f.Get(name)
}

func (f *form) integer(name string, absent, min, max int64) int64 {
	if !f.Has(name) {
		return absent
	}
	n, err := strconv.ParseInt(f.Get(name), 10, 64)
	if err != nil || n < min || n > max {
		f.refuse(invalidRequest("parameter_invalid_integer", name, "Invalid %s: must be an integer from %d to %d", name, min, max))
		return absent
	}
	return n
}

func (f *form) metadata(prefix string) metadata {
	var found metadata
	for name := range f.Values {
		if !strings.HasPrefix(name, prefix+"[") || f.Get(name) == "" {
			continue
		}
		if found == nil {
			found = metadata{}
		}
		key := strings.TrimSuffix(name[len(prefix)+1:], "]")
		if found[key] = f.text(name, 500); len(key) > 40 || len(found) > 50 {
			f.refuse(invalidRequest("", name, "Metadata has at most 50 keys, each of at most 40 characters."))
		}
	}
	return found
}

// oldestFirst sorts the items by a time, and leaves out those that have none.
func oldestFirst[T any](items []T, at func(T) instant) []T {
	kept := without(items, func(item T) bool { return at(item) == 0 })
	sort.SliceStable(kept, func(i, j int) bool { return at(kept[i]) < at(kept[j]) })
	return kept
}

// list returns one page, newest first, of items that are given oldest first. describe returns an item's ID, its creation time, and whether
// it matches the route's filters.
func list[T any](f *form, items []T, render func(T, expansions) any, describe func(T) (string, instant, bool)) func() answer {
	const never = 1 << 40
	bound := func(name string, absent int64) int64 { return f.integer(name, absent, 0, never) }
	exactly, gt, gte := bound("created", -1), bound("created[gt]", -1), bound("created[gte]", 0)
	lt, lte := bound("created[lt]", never), bound("created[lte]", never)
	limit := int(f.integer("limit", 10, 1, 100))
	cursor, next, step := f.Get("starting_after"), len(items)-1, -1
	if f.Has("ending_before") {
		cursor, next, step = f.Get("ending_before"), 0, 1
	}

	var positions []int
	for ; next >= 0 && next < len(items) && len(positions) <= limit; next += step {
		id, at, isKept := describe(items[next])
		if t := at.seconds(); cursor == "" && isKept && (exactly < 0 || t == exactly) && t > gt && t >= gte && t < lt && t <= lte {
			positions = append(positions, next)
		} else if id == cursor { // it need not match the filters any more
			cursor = ""
		}
	}
	if cursor != "" {
		f.refuse(noSuch(400, "object", "starting_after", cursor))
	}
	hasMore := len(positions) > limit
	if hasMore {
		positions = positions[:limit]
	}
	sort.Sort(sort.Reverse(sort.IntSlice(positions)))
	return func() answer {
		expand, _ := f.expand.below("data")
		data := make([]any, len(positions))
		for i, position := range positions {
			data[i] = render(items[position], expand)
		}
		return answerOf(200, object{"object": "list", "url": f.path, "has_more": hasMore, "data": data})
	}
}
