package main

import (
	"hash/fnv"
	"io"
	"net/http"
	"strconv"
	"time"
)

type request struct {
	Provider string `json:"provider"`
	Method   string `json:"method"`
	Host     string `json:"host"`
	Path     string `json:"path"` // without the provider's prefix
	Query    string `json:"query"`
	Body     string `json:"body"`
	isLive   bool
	version  string
}

func (r *request) route() string { return r.Method + " " + r.Path }

type recordedRequest struct {
	*request
	Headers http.Header `json:"headers"`
	Status  int         `json:"status"`
}

type answer struct {
	Status int
	Body   []byte
}

func answerOf(status int, body any) answer { return answer{status, encode(body)} }

type storedAnswer struct {
	answer      // Status is 0 while the first request runs
	At          instant
	Fingerprint uint64 // of the request's path and body
}

// trouble is an error common to all providers. Each reports it in its own format.
type trouble int

const (
	wrongKey trouble = iota
	keyTooLong
	keyInUse
	keyReused // for another request
	rateLimited
	unavailable
	internalError
)

// keyRules is how a provider treats idempotency keys.
type keyRules struct {
	header           string
	lengthMax        int
	refusesRepeats   bool // instead of replaying the first response
	lifetime         time.Duration
	isPerPath        bool // else a key is unique in the account, and is refused for another request
	storesValidation bool // validation errors are replayed too
}

type provider interface {
	isAuthorized(r *http.Request) bool
	keyRules() keyRules
	errorFor(t trouble) answer
	// plan validates the parameters without side effects. It returns the work, or nil and the error response.
	plan(s *sandbox, r *request) (work func() answer, refusal answer)
	// completesLater reports whether a request that got a 500 may still be executed after that response.
	completesLater(r *request) bool
}

var requestIDHeaders = map[string]string{"stripe": "Request-Id", "toss": "X-Tosspayments-Trace-Id"}

func (s *sandbox) serveAPI(w http.ResponseWriter, r *http.Request, name, path string) {
	body, err := io.ReadAll(r.Body)
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	asked := &request{name, r.Method, r.Host, path, r.URL.RawQuery, string(body), r.Header.Get("Authorization") == "Bearer "+stripeLiveKey, r.Header.Get("Stripe-Version")}

	s.Lock()
	s.counts.Requests++
	s.counts.InFlight++
	if header := requestIDHeaders[name]; header != "" {
		w.Header().Set(header, "req_"+strconv.Itoa(s.counts.Requests))
	}
	result := s.answerAPI(asked, r, w.Header())
	s.counts.InFlight--
	s.isDirty = s.isDirty || r.Method != http.MethodGet
	isLost := s.strikes("loseAnswers", s.faults.LoseAnswers)
	isCut := isLost && s.dice.Intn(2) == 0
	if s.isRecording {
		s.recorded = append(s.recorded, recordedRequest{asked, r.Header, result.Status})
	}
	s.Unlock()

	if isLost {
		if isCut {
			write(w, result, len(result.Body)/2)
			w.(http.Flusher).Flush()
		}
		panic(http.ErrAbortHandler) // closes the connection
	}
	write(w, result, len(result.Body))
}

func write(w http.ResponseWriter, a answer, bytes int) {
	w.Header().Set("Content-Type", "application/json")
	w.Header().Set("Content-Length", strconv.Itoa(len(a.Body)))
	w.WriteHeader(a.Status)
	w.Write(a.Body[:bytes])
}

// answerAPI applies authentication, the faults and the idempotency rules around a provider's work.
func (s *sandbox) answerAPI(asked *request, r *http.Request, headers http.Header) answer {
	p := providers[asked.Provider]
	rules := p.keyRules()
	key := r.Header.Get(rules.header)
	hasKey := key != "" && r.Method == http.MethodPost
	switch {
	case !p.isAuthorized(r) || s.faults.RefuseKeys:
		return p.errorFor(wrongKey)
	case hasKey && len(key) > rules.lengthMax:
		return p.errorFor(keyTooLong)
	case s.strikes("rateLimit", s.faults.RateLimit):
		return p.errorFor(rateLimited)
	case s.strikes("fail", s.faults.Fail):
		s.delay()
		return p.errorFor(unavailable)
	case hasKey && !rules.refusesRepeats && s.strikes("conflict", s.faults.Conflict):
		return p.errorFor(keyInUse)
	case !hasKey:
		s.delay()
		result, _ := s.carryOut(p, asked)
		return result
	}

	key = asked.Provider + " " + key
	hash := fnv.New64a()
	if rules.isPerPath {
		key += " " + asked.Path
	} else {
		io.WriteString(hash, asked.Path+"?"+asked.Body)
	}
	if s.faults.KeyLifetimeMs > 0 {
		rules.lifetime = time.Duration(s.faults.KeyLifetimeMs) * time.Millisecond
	}
	switch stored := s.Keys[key]; {
	case stored == nil:
	case stored.Status == 0:
		return p.errorFor(keyInUse)
	case s.now() >= stored.At.plus(rules.lifetime):
		s.counts.ForgottenKeys++
	case rules.refusesRepeats:
		return p.errorFor(keyInUse)
	case stored.Fingerprint != hash.Sum64():
		return p.errorFor(keyReused)
	default:
		s.counts.Replays++
		if asked.Provider == "stripe" {
			headers.Set("Idempotent-Replayed", "true")
		}
		return stored.answer
	}

	stored := &storedAnswer{At: s.now(), Fingerprint: hash.Sum64()}
	s.Keys[key] = stored
	s.delay()
	result, hasBegun := s.carryOut(p, asked)
	if stored.answer = result; !hasBegun && !rules.storesValidation {
		delete(s.Keys, key)
	}
	return result
}

// delay releases the lock while it waits. The work continues afterwards, even if the client has disconnected.
func (s *sandbox) delay() {
	if s.faults.DelayMs == 0 {
		return
	}
	timer := time.NewTimer(time.Duration(s.faults.DelayMs) * time.Millisecond)
	defer timer.Stop()
	s.Unlock()
	defer s.Lock()
	select {
	case <-timer.C:
	case <-s.stopping:
	}
}

func (s *sandbox) carryOut(p provider, asked *request) (result answer, hasBegun bool) {
	work, refusal := p.plan(s, asked)
	if work == nil {
		return refusal, false
	}
	if asked.Method != http.MethodPost || !s.strikes("store500", s.faults.Store500) {
		return work(), true
	}
	switch {
	case s.dice.Intn(4) == 0: // nothing was done, and the client cannot tell
	case p.completesLater(asked):
		s.schedule(&task{Kind: completeWork, At: s.now() + instant(s.dice.Int63n(completionMax.Milliseconds())), Request: asked})
	default:
		work()
	}
	return p.errorFor(internalError), true
}
