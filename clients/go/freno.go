// Package freno has a job ask freno before it writes. Copy this file into a folder of your module: it needs Go 1.19 or
// later, and nothing else.
//
//	permission := freno.NewPermission("archiver", "main1")
//	for _, chunk := range chunks {
//		if err := permission.Wait(ctx); err != nil {
//			return err
//		}
//		deleteRows(chunk)
//	}
//
// FRENO_URL says where freno answers, http://localhost:9777 without it; commas divide the nodes of a group. FRENO_TOKEN
// is for nodes that want a login.
package freno

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log"
	"math"
	"net"
	"net/http"
	"net/url"
	"os"
	"runtime"
	"strconv"
	"strings"
	"sync"
	"time"
)

// Version of this client.
const Version = "1.6.0"

const (
	timeToAnswer    = 2 * time.Second
	timePerQuestion = 3 * time.Second
	mostBytes       = 1 << 20

	timeToEndTurn = 500 * time.Millisecond
	// Prevents a busy loop if a node answers NO_TURN without waiting.
	timeBetweenTurnRequests = 50 * time.Millisecond
	// Calls of Turn that follow each other this closely are a loop over rows.
	timeBetweenRows = 5 * time.Millisecond
	// A throttle with a ratio refuses every few seconds. The same rule is reported again only if it holds for this long.
	timeToRepeatRule = 30 * time.Second
	// The end of a goroutine cannot be observed, so a Permission forgets all turns when it has seen this many workers.
	// A forgotten turn ends when its worker asks again, or expires on the node.
	mostWorkers = 10000
)

// Process ids repeat across hosts and containers.
var processToken = func() string {
	token := make([]byte, 8)
	if _, err := rand.Read(token); err != nil {
		return fmt.Sprintf("%x", time.Now().UnixNano())
	}
	return fmt.Sprintf("%x", token)
}()

// currentWorker names the calling goroutine, whose number Go shows only in a stack trace: "goroutine 18 [running]".
func currentWorker() string {
	trace := make([]byte, 32)
	return processToken + "-" + strings.Fields(string(trace[:runtime.Stack(trace, false)]))[1]
}

// Goes to freno directly, and follows no redirects.
var client = http.Client{
	Transport: &http.Transport{
		DialContext: dial, ForceAttemptHTTP2: true, IdleConnTimeout: time.Minute, MaxIdleConnsPerHost: 1000,
	},
	CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
}

// dial tries all addresses of a name. Go itself lets the first one take 2 s, all the time there is.
func dial(ctx context.Context, network, address string) (connection net.Conn, err error) {
	host, port, err := net.SplitHostPort(address)
	if err != nil {
		return nil, err
	}
	addresses, err := net.DefaultResolver.LookupHost(ctx, host)
	for i, ip := range addresses {
		var dialer net.Dialer
		if i < len(addresses)-1 {
			dialer.Timeout = timeToAnswer / time.Duration(2*len(addresses))
		}
		if connection, err = dialer.DialContext(ctx, network, net.JoinHostPort(ip, port)); err == nil {
			return connection, nil
		}
	}
	return nil, err
}

// Permission asks whether an app may write to a store. Goroutines can share it. Each goroutine is a worker that
// takes its own turns.
type Permission struct {
	app, store  string
	wrong       error // what is wrong with the names
	lowPriority bool

	mutex       sync.Mutex
	check       string
	validUntil  time.Time
	nodes       []string
	understood  bool
	told        string
	toldRule    string
	lastAllowed time.Time
	turns       map[string]turn // by worker
	getsNoTurns bool            // true while freno answers a request for a turn with a plain permission
}

type turn struct {
	isHeld                    bool
	reusableUntil, chunkEnded time.Time
}

func (t turn) isReusable() bool {
	return t.isHeld && time.Now().Before(t.reusableUntil)
}

type answer struct {
	StatusCode                              int
	Reason, Message, Host, Rule, RuleReason string
	SuggestedStore                          string
	Paused                                  bool
	Value, Threshold, AgeMillis, Load       float64
	Dependencies                            []answer
	TurnReuseMillis                         *int

	status     int // 0 if freno said nothing
	retryAfter time.Duration
}

// NewPermission asks nothing yet. A store has a name such as main1, or with its type, mysql/main1 or
// postgresql/orders. If a name cannot be right, Wait returns an error at once.
func NewPermission(app, store string) *Permission {
	if app == "" || store == "" {
		panic("freno: an app and a store need a name")
	}
	kind, name, found := strings.Cut(store, "/")
	if !found {
		kind, name = "mysql", store
	}
	p := &Permission{
		app:   app,
		store: store,
		check: checkPath(app, kind, name),
	}
	if strings.Contains(app, "/") {
		p.wrong = fmt.Errorf("freno: an app's name has no slash: '%s'", app)
	} else if kind == "" || name == "" || strings.Contains(name, "/") {
		p.wrong = fmt.Errorf("freno: a store has a name such as main1 or postgresql/orders: '%s'", store)
	}
	for _, node := range strings.Split(os.Getenv("FRENO_URL"), ",") {
		if node = strings.TrimSpace(node); node != "" {
			p.nodes = append(p.nodes, node)
		}
	}
	if len(p.nodes) == 0 {
		p.nodes = []string{"http://localhost:9777"}
	}
	return p
}

func checkPath(app, kind, name string) string {
	return fmt.Sprintf("/check/%s/%s/%s", url.PathEscape(app), url.PathEscape(kind), url.PathEscape(name))
}

// WithLowPriority returns a Permission that lets other apps go first.
func (p *Permission) WithLowPriority() *Permission {
	low := NewPermission(p.app, p.store)
	low.lowPriority = true
	return low
}

// Wait ends the goroutine's previous turn. It returns nil when the goroutine may write its next chunk, and an error if
// waiting does not help, or the context is done. Call it outside of transactions: they would keep their locks meanwhile.
//
// The lack of a turn alone must not fail a job, and the context's deadline may also limit the chunk. So after half of
// the time until the deadline, Wait needs no turn any more, and only waits until the store allows writes.
func (p *Permission) Wait(ctx context.Context) error {
	return p.wait(ctx, currentWorker())
}

func (p *Permission) wait(ctx context.Context, worker string) error {
	if p.turnOf(worker).isReusable() && ctx.Err() == nil {
		return nil
	}
	deadline, hasDeadline := ctx.Deadline()
	halfway := time.Now().Add(time.Until(deadline) / 2)
	why := p.app + " waits for its turn on " + p.store
	for isFirst := true; ; isFirst = false {
		asked, wait := time.Now(), timePerQuestion
		if left := halfway.Sub(asked).Truncate(time.Millisecond); hasDeadline && left <= 0 {
			worker = ""
		} else if hasDeadline && left < wait {
			wait = left
		}
		refusal, err := p.ask(ctx, worker, wait)
		switch {
		case err != nil:
			return err
		case refusal == nil:
			if !isFirst {
				p.tell(nil)
			}
			return nil
		case ctx.Err() != nil:
			return fmt.Errorf("%s: %w", why, ctx.Err())
		case refusal.Reason == "NO_TURN":
			if time.Since(asked) < wait {
				sleepUntil(ctx, asked.Add(timeBetweenTurnRequests))
			}
		case isFirst && time.Since(asked) < timePerQuestion: // retry at once, perhaps on the next node
			why = p.sentence(refusal)
		default:
			why = p.sentence(refusal)
			p.tell(refusal)
			sleepUntil(ctx, asked.Add(time.Second)) // a question a second, where freno answers at once
		}
	}
}

func sleepUntil(ctx context.Context, end time.Time) {
	select {
	case <-time.After(time.Until(end)):
	case <-ctx.Done():
	}
}

// Turn waits like Wait, runs the chunk, and ends the turn. A tight loop of short chunks shares one turn.
func (p *Permission) Turn(ctx context.Context, chunk func() error) error {
	worker := currentWorker()
	isLoop := time.Since(p.turnOf(worker).chunkEnded) < timeBetweenRows
	if err := p.wait(ctx, worker); err != nil {
		return err
	}
	defer func() {
		if !isLoop || !p.turnOf(worker).isReusable() {
			p.endTurn(worker)
		}
		latest := p.turnOf(worker)
		latest.chunkEnded = time.Now()
		p.recordTurn(worker, latest)
	}()
	return chunk()
}

// EndTurn ends the goroutine's turn, if it holds one, so that other workers need not wait for it.
func (p *Permission) EndTurn() {
	p.endTurn(currentWorker())
}

func (p *Permission) endTurn(worker string) {
	p.mutex.Lock()
	node, check, isHeld := p.nodes[0], p.check, p.turns[worker].isHeld
	delete(p.turns, worker)
	p.mutex.Unlock()
	if !isHeld {
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), timeToEndTurn)
	defer cancel()
	target := strings.TrimRight(node, "/") + check + "?worker=" + worker + "&done"
	if request, err := http.NewRequestWithContext(ctx, http.MethodGet, target, nil); err == nil {
		get(request)
	}
}

func (p *Permission) turnOf(worker string) turn {
	p.mutex.Lock()
	defer p.mutex.Unlock()
	return p.turns[worker]
}

func (p *Permission) recordTurn(worker string, latest turn) {
	p.mutex.Lock()
	defer p.mutex.Unlock()
	p.recordTurnLocked(worker, latest)
}

func (p *Permission) recordTurnLocked(worker string, latest turn) {
	if p.turns == nil || len(p.turns) >= mostWorkers {
		p.turns = map[string]turn{}
	}
	p.turns[worker] = latest
}

// RetryAfter neither waits nor takes a turn. It is 0 if the app may write now, else the time after which to ask again.
func (p *Permission) RetryAfter(ctx context.Context) (time.Duration, error) {
	refusal, err := p.ask(ctx, "", 0)
	if err != nil {
		return timePerQuestion, err
	}
	p.tell(refusal)
	switch {
	case refusal == nil:
		return 0, nil
	case refusal.retryAfter <= 0:
		return timePerQuestion, nil
	default:
		return refusal.retryAfter, nil
	}
}

// adoptSuggestedStore switches to the PostgreSQL store if the job has named no type, and no MySQL store has the name.
// It returns whether the check that was sent must be repeated.
func (p *Permission) adoptSuggestedStore(said *answer, sentCheck string) bool {
	p.mutex.Lock()
	defer p.mutex.Unlock()
	if p.understood || said.SuggestedStore != "postgresql/"+p.store {
		return false
	}
	p.check = checkPath(p.app, "postgresql", p.store)
	return p.check != sentCheck
}

// ask returns nil if the app may write, and asks for a turn unless worker is empty. A question that is wrong from the
// start is an error; later on it can be mended.
func (p *Permission) ask(ctx context.Context, worker string, wait time.Duration) (*answer, error) {
	if p.wrong != nil {
		return nil, p.wrong
	}
	asked := time.Now()
	p.mutex.Lock()
	node, check := p.nodes[0], p.check
	isValid := asked.Before(p.validUntil) && (worker == "" || p.getsNoTurns)
	delete(p.turns, worker)
	p.mutex.Unlock()
	if isValid && ctx.Err() == nil {
		return nil, nil
	}
	ctx, cancel := context.WithTimeout(ctx, timeToAnswer+wait)
	defer cancel()
	target := strings.TrimRight(node, "/") + check + p.query(worker, wait)
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, target, nil)
	if err != nil || !strings.HasPrefix(request.URL.Scheme, "http") || request.URL.Host == "" {
		shown := node[strings.LastIndex(node, "@")+1:]
		return nil, fmt.Errorf("freno: FRENO_URL has no address such as http://freno.example.com:9777: '%s'", shown)
	}
	said := get(request)
	if p.adoptSuggestedStore(said, check) {
		return p.ask(ctx, worker, wait)
	}
	// Round(0) removes the monotonic clock, which stands still while the machine sleeps.
	if said.status == http.StatusOK && time.Since(asked.Round(0)) > timeToAnswer+wait {
		said = &answer{Message: "the answer came too late"}
	}

	p.mutex.Lock()
	defer p.mutex.Unlock()
	switch {
	case isWrongRequest(said.status) || said.Reason == "NO_SUCH_STORE" || said.Reason == "NO_APP":
		if !p.understood {
			return nil, errors.New("freno: " + p.sentence(said))
		}
	case said.status == 0 || said.status == http.StatusNotFound:
		if p.nodes[0] == node { // else another goroutine has done it
			p.nodes = append(p.nodes[1:], node) // another node may know, or one behind the same address
		}
		client.CloseIdleConnections()
	case said.status == http.StatusOK || said.Reason != "": // without one, it may not have looked at the login
		p.understood = true
	}
	if said.status != http.StatusOK {
		return said, nil
	}
	p.lastAllowed = asked
	if worker != "" {
		p.getsNoTurns = said.TurnReuseMillis == nil
	}
	if said.TurnReuseMillis == nil {
		p.validUntil = asked.Add(said.valid())
	} else {
		reuse := time.Duration(*said.TurnReuseMillis) * time.Millisecond
		p.recordTurnLocked(worker, turn{isHeld: true, reusableUntil: time.Now().Add(reuse)})
	}
	return nil, nil
}

func (p *Permission) query(worker string, wait time.Duration) string {
	query := ""
	if worker != "" {
		query += "&worker=" + worker
	}
	if wait > 0 {
		query += fmt.Sprintf("&wait=%dms", wait.Milliseconds())
	}
	if p.lowPriority {
		query += "&p=low"
	}
	return strings.Replace(query, "&", "?", 1)
}

// tell says why the app waits, once for each reason, and that it goes on.
func (p *Permission) tell(refusal *answer) {
	reason, sentence := "", p.app+" resumes on "+p.store
	if refusal != nil {
		reason, sentence = refusal.Reason+strconv.Itoa(refusal.status), p.sentence(refusal)
	}
	p.mutex.Lock()
	defer p.mutex.Unlock()
	if refusal != nil && refusal.status == http.StatusExpectationFailed {
		if sentence == p.toldRule && time.Since(p.lastAllowed) < timeToRepeatRule {
			return
		}
		p.toldRule = sentence
	}
	if reason != p.told {
		p.told = reason
		log.Print("freno: " + sentence)
	}
}

func (p *Permission) sentence(refusal *answer) string {
	return fmt.Sprintf("%s must wait on %s: %s", p.app, p.store, refusal.why())
}

func isWrongRequest(status int) bool {
	return status == http.StatusBadRequest || status == http.StatusUnauthorized || status == http.StatusForbidden
}

// get returns what freno says, and believes no other server.
func get(request *http.Request) *answer {
	if token := strings.TrimSpace(os.Getenv("FRENO_TOKEN")); token != "" {
		request.Header.Set("Authorization", "Bearer "+token)
	}
	request.Header.Set("User-Agent", "freno-client/"+Version+" Go")
	address := request.URL.Scheme + "://" + request.URL.Host
	response, err := client.Do(request)
	if err != nil { // it wraps another one, which does not show the login
		return &answer{Message: fmt.Sprintf("no freno node answers at %s (%v)", address, errors.Unwrap(err))}
	}
	defer response.Body.Close()
	text, err := io.ReadAll(io.LimitReader(response.Body, mostBytes))
	said := answer{Threshold: math.MaxFloat64, status: response.StatusCode}
	if err != nil || json.Unmarshal(text, &said) != nil || said.StatusCode != said.status {
		said = answer{Message: fmt.Sprintf("%s answers %d, but not with a valid freno response", address, response.StatusCode)}
		if isWrongRequest(response.StatusCode) {
			said.status = response.StatusCode
		}
	}
	said.retryAfter, _ = time.ParseDuration(response.Header.Get("Retry-After") + "s")
	return &said
}

// valid returns for how long a permission also serves later calls. A lag grows no faster than the clock.
func (a *answer) valid() time.Duration {
	seconds := math.Min(a.Threshold-a.Value-a.AgeMillis/1000, 0.25)
	if a.Load > 0.05 {
		seconds = math.Min(seconds, 0.05)
	}
	valid := time.Duration(seconds * float64(time.Second))
	for _, other := range a.Dependencies {
		if left := other.valid(); left < valid {
			valid = left
		}
	}
	return valid
}

func (a *answer) why() string {
	message, hint := a.Message, a.Host
	switch {
	case a.SuggestedStore != "":
		return "there is no such store; write " + a.SuggestedStore
	case a.Reason == "NO_SUCH_STORE":
		return "there is no such store"
	case a.Paused:
		hint = a.RuleReason
	case a.Rule != "":
		message, hint = "held by the rule for "+a.Rule, a.RuleReason
	case a.status == http.StatusUnauthorized:
		hint = "FRENO_TOKEN"
	}
	if hint == "" {
		return message
	}
	return message + " (" + hint + ")"
}
