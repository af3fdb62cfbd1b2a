package main

import (
	"encoding/json"
	"errors"
	"log"
	"math/rand"
	"net/http"
	"os"
	"strings"
	"sync"
	"time"
)

// instant is a time on the sandbox's clock, in milliseconds since 1970.
type instant int64

func (i instant) plus(d time.Duration) instant { return i + instant(d.Milliseconds()) }
func (i instant) seconds() int64               { return int64(i) / 1000 }

// state is the content of the --state file.
type state struct {
	ClockOffsetMs int64
	Payments      []*payment // oldest first, as are the next four
	Refunds       []*refund
	Balance       []*balanceTransaction // Stripe
	Transactions  []*transaction        // Toss
	Messages      []*message
	Keys          map[string]*storedAnswer // by provider, scope and idempotency key
	Expiries      taskQueue
	Pending       taskQueue
	Sending       map[string]*task // by the webhook's ID
}

// sandbox has one lock for everything. ServeHTTP, serveAPI, serveControl, servePage, runTasks, deliver and save take it; other methods
// expect it to be held.
type sandbox struct {
	sync.Mutex
	state
	byID        map[string]*payment // also by the IDs of its payment intent, its charge and its dispute
	byOrderID   map[string]*payment // Toss: the approved one, else the newest
	faults      faults
	endpoints   endpoints
	counts      counts
	dice        *rand.Rand // seeded: decides faults
	ids         *rand.Rand // not seeded, so that IDs do not repeat after a restart
	isRecording bool
	recorded    []recordedRequest
	isDirty     bool

	// Set before the first request.
	owner     int
	stateFile string
	wake      chan struct{}
	senders   chan struct{}
	stopping  chan struct{}
	stopOnce  sync.Once
}

func newSandbox(seed int64) *sandbox {
	return &sandbox{
		state:     state{Keys: map[string]*storedAnswer{}, Sending: map[string]*task{}},
		byID:      map[string]*payment{},
		byOrderID: map[string]*payment{},
		faults:    noFaults,
		counts:    counts{Injected: map[string]int{}},
		dice:      rand.New(rand.NewSource(seed)),
		ids:       rand.New(rand.NewSource(time.Now().UnixNano())),
		wake:      make(chan struct{}, 1),
		senders:   make(chan struct{}, sendersMax),
		stopping:  make(chan struct{}),
	}
}

var providers = map[string]provider{"stripe": stripe{}, "toss": toss{}, "kakao": kakao{}}

func (s *sandbox) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	r.Body = http.MaxBytesReader(w, r.Body, 1<<20)
	first, rest, _ := strings.Cut(strings.TrimPrefix(r.URL.Path, "/"), "/")
	switch {
	case providers[first] != nil:
		s.serveAPI(w, r, first, "/"+rest)
	case first == "pay":
		s.servePage(w, r, rest)
	case first == "sandbox":
		s.serveControl(w, r, rest)
	default:
		http.Error(w, "This is Crema's payment sandbox. Its ledger is at /sandbox/ledger.", http.StatusNotFound)
	}
}

func (s *sandbox) now() instant { return instant(time.Now().UnixMilli() + s.ClockOffsetMs) }

func (s *sandbox) newID(prefix string) string {
	const alphabet = "0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz"
	var id [24]byte
	for i := range id {
		id[i] = alphabet[s.ids.Intn(len(alphabet))]
	}
	return prefix + string(id[:])
}

func (s *sandbox) stop() { s.stopOnce.Do(func() { close(s.stopping) }) }

func (s *sandbox) load() error {
	if s.stateFile == "" {
		return nil
	}
	text, err := os.ReadFile(s.stateFile)
	if errors.Is(err, os.ErrNotExist) {
		return os.WriteFile(s.stateFile, []byte("{}"), 0o600)
	}
	if err != nil {
		return err
	}
	if err := json.Unmarshal(text, &s.state); err != nil {
		return err
	}
	for _, p := range s.Payments {
		s.index(p)
	}
	for _, r := range s.Refunds {
		if p := s.byID[r.PaymentID]; p != nil {
			p.refunds = append(p.refunds, r)
		}
	}
	for key, stored := range s.Keys {
		if stored.Status == 0 {
			delete(s.Keys, key) // its request had not run
		}
	}
	for id, t := range s.Sending {
		s.schedule(t)
		delete(s.Sending, id)
	}
	return nil
}

// save replaces the state file if anything has changed. A file that was deleted with the node's data stays deleted.
func (s *sandbox) save() {
	if _, err := os.Stat(s.stateFile); err != nil {
		return
	}
	s.Lock()
	var text []byte
	if s.isDirty {
		text, s.isDirty = encode(&s.state), false
	}
	s.Unlock()
	if text == nil {
		return
	}
	err := os.WriteFile(s.stateFile+".new", text, 0o600)
	if err == nil {
		err = os.Rename(s.stateFile+".new", s.stateFile)
	}
	if err != nil {
		log.Print("Cannot save the state: ", err)
	}
}

type object = map[string]any

func encode(value any) []byte {
	text, err := json.Marshal(value)
	if err != nil {
		panic(err)
	}
	return text
}

// orNull is for the fields that a provider sends as null while they have no value.
func orNull(text string) any {
	if text == "" {
		return nil
	}
	return text
}

// match compares "GET /v1/refunds/re_1" with "GET /v1/refunds/*", and gives the segment that the star stands for.
func match(route, pattern string) (id string, ok bool) {
	before, after, hasStar := strings.Cut(pattern, "*")
	if !hasStar {
		return "", route == pattern
	}
	if len(route) <= len(before)+len(after) || !strings.HasPrefix(route, before) || !strings.HasSuffix(route, after) {
		return "", false
	}
	id = route[len(before) : len(route)-len(after)]
	return id, !strings.Contains(id, "/")
}
