// Package freno has a job ask freno before it writes. Copy this file into a folder of your module: it needs Go 1.19 or
// later, and nothing else.
//
//	permission := freno.NewPermission("archiver", "main1")
//	for _, chunk := range chunks {
//		if err := permission.Turn(ctx, func() error { return deleteRows(chunk) }); err != nil {
//			return err
//		}
//	}
//
// FRENO_URL says where freno answers, http://localhost:9777 without it; commas divide the nodes of a group. FRENO_TOKEN
// is for nodes that want a login. With FRENO_URL=off, as in tests, the job writes without asking.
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
	"sort"
	"strconv"
	"strings"
	"sync"
	"time"
)

// Version of this client.
const Version = "2.0.0"

const (
	timeToAnswer    = 2 * time.Second
	timePerQuestion = 3 * time.Second
	mostBytes       = 1 << 20

	timeToEndTurn = 500 * time.Millisecond
	// Prevents a busy loop if a node answers NO_TURN without waiting.
	timeBetweenTurnRequests = 50 * time.Millisecond
	// Calls of Turn that follow each other this closely are a loop over rows.
	timeBetweenRows = 5 * time.Millisecond
	// In a loop, the next request ends a turn, but the process may exit first. If one pass of the loop takes
	// this long, an extra request costs little, so the client ends an expired turn at once.
	timeOfLongChunk = 200 * time.Millisecond
	// A throttle with a ratio refuses every few seconds. The same rule is reported again only if it holds for this long.
	timeToRepeatRule   = 30 * time.Second
	timeToReportNoTurn = 30 * time.Second
	// If another store delays a worker for longer, a plain check must confirm the worker's turn.
	timeFresh = 100 * time.Millisecond
	// The most requests of one kind at once, because each needs a socket. Further goroutines queue in the process.
	mostRequests = 32
	// The end of a goroutine cannot be observed, so all idle workers are forgotten when there are this many.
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

// The state that all Permissions of the process share.
var (
	processMutex sync.Mutex
	busyWorkers  = map[string]*worker{} // the goroutines that are inside a call of this package, by id
	idleWorkers  = map[string]*worker{}
	queues       = map[string]*requestQueue{}
	warnings     sync.Map
)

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

// Permission asks whether an app may write to its stores. Goroutines can share it. Each goroutine is a worker that
// takes its own turns.
type Permission struct {
	stores []*storeChecks
}

// storeChecks sends the checks of one app for one store, and logs why the app waits.
type storeChecks struct {
	app, store  string
	key         string // the store's type and name
	wrong       error  // what is wrong with the names
	lowPriority bool
	isOff       bool

	mutex           sync.Mutex
	check           string
	validUntil      time.Time
	nodes           []string
	understood      bool
	told            string
	toldRule        string
	lastAllowed     time.Time
	getsNoTurns     bool // true while freno answers a request for a turn with a plain permission
	noTurnSince     time.Time
	hasLoggedNoTurn bool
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
	return &Permission{[]*storeChecks{newStoreChecks(app, store, false)}}
}

// WithStore returns a Permission for chunks that also write to another store. All stores must allow each write.
func (p *Permission) WithStore(store string) *Permission {
	added := newStoreChecks(p.stores[0].app, store, p.stores[0].lowPriority)
	return &Permission{mergeStores(p.stores, []*storeChecks{added})}
}

// WithLowPriority returns a Permission that lets other apps go first.
func (p *Permission) WithLowPriority() *Permission {
	low := &Permission{}
	for _, s := range p.stores {
		low.stores = append(low.stores, newStoreChecks(s.app, s.store, true))
	}
	return low
}

// Turn waits like Wait, runs the chunk, and ends the turn, also after a panic.
func (p *Permission) Turn(ctx context.Context, chunk func() error) error {
	w, began := enterWorker(), time.Now()
	defer w.leave()
	if err := w.takeTurns(ctx, p.stores); err != nil {
		return err
	}
	enclosing, hasSucceeded := w.chunkStores, false
	w.chunkStores = mergeStores(p.stores, enclosing)
	defer func() {
		w.chunkStores = enclosing
		for _, s := range p.stores {
			w.turnOn(s).leaveChunk(began, hasSucceeded)
		}
	}()
	err := chunk()
	hasSucceeded = err == nil
	return err
}

// Wait ends the goroutine's previous turn. It returns nil when the goroutine may write its next chunk, and an error if
// waiting does not help, or the context is done. Call it outside of transactions: they would keep their locks meanwhile.
//
// The lack of a turn alone must not fail a job, and the context's deadline may also limit the chunk. So after half of
// the time until the deadline, Wait needs no turn any more, and only waits until the store allows writes.
func (p *Permission) Wait(ctx context.Context) error {
	w := enterWorker()
	defer w.leave()
	return w.takeTurns(ctx, p.stores)
}

// EndTurn ends the goroutine's turn, if it holds one, so that other workers need not wait for it.
func (p *Permission) EndTurn() {
	w := enterWorker()
	defer w.leave()
	for _, s := range p.stores {
		wasParked := w.turns[s.key] != nil && w.turns[s.key].idleTimer != nil
		if t := w.turnOn(s); wasParked || t.isFrom(s) {
			t.end()
		}
	}
}

// RetryAfter neither waits nor takes a turn. It is 0 if the app may write now, else the time after which to ask again.
func (p *Permission) RetryAfter(ctx context.Context) (time.Duration, error) {
	for _, s := range p.stores {
		refusal, err := s.checkPlainly(ctx)
		if err != nil {
			return timePerQuestion, err
		}
		s.tell(refusal)
		if refusal != nil && refusal.retryAfter > 0 {
			return refusal.retryAfter, nil
		} else if refusal != nil {
			return timePerQuestion, nil
		}
	}
	return 0, nil
}

// mergeStores returns each store once. All workers take their turns in this order, so that two workers cannot block
// each other. The slice own must already be in that order.
func mergeStores(own, others []*storeChecks) []*storeChecks {
	if len(others) == 0 {
		return own
	}
	merged := append([]*storeChecks{}, own...)
	for _, s := range others {
		if !containsStore(own, s) {
			merged = append(merged, s)
		}
	}
	sort.Slice(merged, func(i, j int) bool { return merged[i].key < merged[j].key })
	return merged
}

func containsStore(stores []*storeChecks, wanted *storeChecks) bool {
	for _, s := range stores {
		if s.key == wanted.key {
			return true
		}
	}
	return false
}

// worker is the state of one goroutine, and is used only by that goroutine.
type worker struct {
	id          string
	openCalls   int
	turns       map[string]*turn // by store
	chunkStores []*storeChecks   // the stores of the enclosing calls of Turn
}

// enterWorker finds the calling goroutine, whose number Go shows only in a stack trace: "goroutine 18 [running]".
func enterWorker() *worker {
	trace := make([]byte, 32)
	id := processToken + "-" + strings.Fields(string(trace[:runtime.Stack(trace, false)]))[1]
	processMutex.Lock()
	defer processMutex.Unlock()
	w := busyWorkers[id]
	if w == nil {
		w = idleWorkers[id]
	}
	if w == nil {
		w = &worker{id: id, turns: map[string]*turn{}}
	}
	busyWorkers[id] = w
	w.openCalls++
	return w
}

func (w *worker) leave() {
	if w.openCalls--; w.openCalls > 0 {
		return
	}
	processMutex.Lock()
	defer processMutex.Unlock()
	if len(idleWorkers) >= mostWorkers {
		idleWorkers = map[string]*worker{}
	}
	delete(busyWorkers, w.id)
	idleWorkers[w.id] = w
}

// turnOn returns the worker's turn on a store. A parked turn is taken back from its timer.
func (w *worker) turnOn(s *storeChecks) *turn {
	t := w.turns[s.key]
	if t == nil {
		t = &turn{workerID: w.id}
		w.turns[s.key] = t
	}
	if t.idleTimer != nil && !t.idleTimer.Stop() {
		<-t.endedByTimer // the end of a turn must not overtake the request for the next turn
	}
	t.idleTimer = nil
	return t
}

func (w *worker) endTurns(stores []*storeChecks) {
	for _, s := range stores {
		w.turnOn(s).end()
	}
}

// takeTurns waits for the stores of a Permission, and for those of the enclosing calls of Turn.
func (w *worker) takeTurns(ctx context.Context, own []*storeChecks) error {
	stores := mergeStores(own, w.chunkStores)
	mayReuse := ctx.Err() == nil
	for _, s := range stores {
		t := w.turnOn(s)
		mayReuse = mayReuse && t.isFrom(s) && time.Now().Before(t.reusableUntil)
	}
	if mayReuse {
		return nil
	}
	queueName := ""
	for _, s := range stores {
		queueName += s.app + "/" + s.key + "/" + strconv.FormatBool(s.lowPriority) + "/"
	}
	turnCtx := ctx // ends when the worker needs no turn any more
	if deadline, hasDeadline := ctx.Deadline(); hasDeadline {
		var cancel context.CancelFunc
		turnCtx, cancel = context.WithTimeout(ctx, time.Until(deadline)/2)
		defer cancel()
	}
	// The workers ahead in the queue may be waiting for this worker's turns.
	release, err := acquireSlot(turnCtx, queueName, func() { w.endTurns(stores) })
	if err != nil {
		release, err = acquireSlot(ctx, queueName+"plain", func() {})
	}
	if err != nil {
		return fmt.Errorf("%s waits for its turn on %s: %w", own[0].app, own[0].store, err)
	}
	defer release()
	halfway, _ := turnCtx.Deadline()
	for {
		isPermitted, err := w.tryAllStores(ctx, halfway, own, stores)
		if isPermitted {
			return nil
		}
		w.endTurns(stores)
		if err != nil {
			return err
		}
	}
}

// tryAllStores returns false if a store has refused writes while the worker had a turn on another store.
func (w *worker) tryAllStores(ctx context.Context, halfway time.Time, own, stores []*storeChecks) (bool, error) {
	for i, s := range stores {
		if t := w.turnOn(s); containsStore(own, s) || t.permittedAt.IsZero() {
			w.endTurns(stores[i+1:])
			// A refusal can last for hours, so it ends the turns on the other stores.
			if err := s.takeTurn(ctx, halfway, t, func() { w.endTurns(stores) }); err != nil {
				return false, err
			}
			t.permittedAt = time.Now()
		}
	}
	for _, s := range stores {
		permittedAt := w.turnOn(s).permittedAt
		if permittedAt.IsZero() {
			return false, nil
		}
		if len(stores) > 1 && time.Since(permittedAt) > timeFresh {
			if refusal, err := s.checkPlainly(ctx); refusal != nil || err != nil {
				return false, err
			}
		}
	}
	return true, nil
}

// turn is a worker's latest turn on one store.
type turn struct {
	workerID                  string
	store                     *storeChecks // nil unless the node may count this turn as running
	permittedAt               time.Time    // is also set by a permission that is no turn
	reusableUntil, chunkEnded time.Time
	idleTimer                 *time.Timer
	endedByTimer              chan struct{}
}

func (t *turn) isFrom(s *storeChecks) bool {
	return t.store != nil && t.store.app == s.app
}

func (t *turn) end() {
	if t.store != nil {
		t.store.sendDone(t.workerID)
	}
	t.store, t.permittedAt = nil, time.Time{}
}

// leaveChunk ends the turn. In a tight loop of short chunks, the worker keeps ("parks") the turn for its next chunk
// instead, which saves a request. A timer ends a parked turn if no chunk follows.
func (t *turn) leaveChunk(began time.Time, mayPark bool) {
	isShort := t.store != nil && (time.Now().Before(t.reusableUntil) || time.Since(began) < timeOfLongChunk)
	if mayPark && isShort && began.Sub(t.chunkEnded) < timeBetweenRows {
		t.endedByTimer = make(chan struct{})
		t.idleTimer = time.AfterFunc(timeBetweenRows, func() {
			t.end()
			close(t.endedByTimer)
		})
	} else {
		t.end()
	}
	t.chunkEnded = time.Now()
}

// requestQueue limits how many goroutines send the same kind of request at once. It exists only while it has users.
type requestQueue struct {
	slots chan struct{}
	users int
}

// acquireSlot returns the function that releases the slot. It fails if the context ends while all slots are taken.
func acquireSlot(ctx context.Context, queueName string, beforeWaiting func()) (func(), error) {
	slots := addQueueUsers(queueName, 1)
	select {
	case slots <- struct{}{}:
	default:
		beforeWaiting()
		select {
		case slots <- struct{}{}:
		case <-ctx.Done():
			addQueueUsers(queueName, -1)
			return nil, ctx.Err()
		}
	}
	return func() { <-addQueueUsers(queueName, -1) }, nil
}

func addQueueUsers(queueName string, count int) chan struct{} {
	processMutex.Lock()
	defer processMutex.Unlock()
	queue := queues[queueName]
	if queue == nil {
		queue = &requestQueue{slots: make(chan struct{}, mostRequests)}
		queues[queueName] = queue
	}
	if queue.users += count; queue.users == 0 {
		delete(queues, queueName)
	}
	return queue.slots
}

func newStoreChecks(app, store string, lowPriority bool) *storeChecks {
	if app == "" || store == "" {
		panic("freno: an app and a store need a name")
	}
	kind, name, found := strings.Cut(store, "/")
	if !found {
		kind, name = "mysql", store
	}
	s := &storeChecks{
		app:         app,
		store:       store,
		key:         kind + "/" + name,
		lowPriority: lowPriority,
		isOff:       strings.TrimSpace(os.Getenv("FRENO_URL")) == "off",
		check:       checkPath(app, kind, name),
	}
	if strings.Contains(app, "/") {
		s.wrong = fmt.Errorf("freno: an app's name has no slash: '%s'", app)
	} else if kind == "" || name == "" || strings.Contains(name, "/") {
		s.wrong = fmt.Errorf("freno: a store has a name such as main1 or postgresql/orders: '%s'", store)
	}
	for _, node := range strings.Split(os.Getenv("FRENO_URL"), ",") {
		if node = strings.TrimSpace(node); node != "" {
			s.nodes = append(s.nodes, node)
		}
	}
	if len(s.nodes) == 0 {
		s.nodes = []string{"http://localhost:9777"}
	}
	return s
}

func checkPath(app, kind, name string) string {
	return fmt.Sprintf("/check/%s/%s/%s", url.PathEscape(app), url.PathEscape(kind), url.PathEscape(name))
}

// takeTurn returns nil when the worker may write. After halfway, unless that time is zero, a plain check suffices.
func (s *storeChecks) takeTurn(ctx context.Context, halfway time.Time, t *turn, onRefusal func()) error {
	hasDeadline := !halfway.IsZero()
	why := s.app + " waits for its turn on " + s.store
	for isFirst := true; ; isFirst = false {
		asked, wait := time.Now(), timePerQuestion
		if left := halfway.Sub(asked).Truncate(time.Millisecond); hasDeadline && left <= 0 {
			t = nil
		} else if hasDeadline && left < wait {
			wait = left
		}
		refusal, err := s.ask(ctx, t, wait)
		switch {
		case err != nil:
			return err
		case refusal == nil:
			if !isFirst {
				s.tell(nil)
			}
			return nil
		case ctx.Err() != nil:
			return fmt.Errorf("%s: %w", why, ctx.Err())
		case refusal.Reason == "NO_TURN":
			if time.Since(asked) < wait {
				sleepUntil(ctx, asked.Add(timeBetweenTurnRequests))
			}
		case isFirst && time.Since(asked) < timePerQuestion: // retry at once, perhaps on the next node
			onRefusal()
			why = s.sentence(refusal)
		default:
			onRefusal()
			why = s.sentence(refusal)
			s.tell(refusal)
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

func (s *storeChecks) sendDone(workerID string) {
	release, _ := acquireSlot(context.Background(), "done", func() {})
	defer release()
	s.mutex.Lock()
	target := strings.TrimRight(s.nodes[0], "/") + s.check + "?worker=" + workerID + "&done"
	s.mutex.Unlock()
	ctx, cancel := context.WithTimeout(context.Background(), timeToEndTurn)
	defer cancel()
	if request, err := http.NewRequestWithContext(ctx, http.MethodGet, target, nil); err == nil {
		get(request)
	}
}

// checkPlainly returns nil if the app may write, and neither waits nor takes a turn.
func (s *storeChecks) checkPlainly(ctx context.Context) (*answer, error) {
	release, err := acquireSlot(ctx, "plain", func() {})
	if err != nil {
		return &answer{Message: err.Error()}, nil
	}
	defer release()
	return s.ask(ctx, nil, 0)
}

// adoptSuggestedStore switches to the PostgreSQL store if the job has named no type, and no MySQL store has the name.
// It returns whether the check that was sent must be repeated.
func (s *storeChecks) adoptSuggestedStore(said *answer, sentCheck string) bool {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	if s.understood || said.SuggestedStore != "postgresql/"+s.store {
		return false
	}
	s.check = checkPath(s.app, "postgresql", s.store)
	return s.check != sentCheck
}

// ask returns nil if the app may write, and asks for a turn unless t is nil. A question that is wrong from the
// start is an error; later on it can be mended.
func (s *storeChecks) ask(ctx context.Context, t *turn, wait time.Duration) (*answer, error) {
	if s.wrong != nil {
		return nil, s.wrong
	}
	if s.isOff {
		message := "freno: FRENO_URL is off, so " + s.app + " writes to " + s.store + " without asking"
		if _, isLogged := warnings.LoadOrStore(message, true); !isLogged {
			log.Print(message)
		}
		return nil, ctx.Err()
	}
	asked := time.Now()
	s.mutex.Lock()
	node, check := s.nodes[0], s.check
	isValid := asked.Before(s.validUntil) && (t == nil || s.getsNoTurns)
	s.mutex.Unlock()
	if isValid && ctx.Err() == nil {
		return nil, nil
	}
	requestCtx, cancel := context.WithTimeout(ctx, timeToAnswer+wait)
	defer cancel()
	target := strings.TrimRight(node, "/") + check + s.query(t, wait)
	request, err := http.NewRequestWithContext(requestCtx, http.MethodGet, target, nil)
	if err != nil || !strings.HasPrefix(request.URL.Scheme, "http") || request.URL.Host == "" {
		shown := node[strings.LastIndex(node, "@")+1:]
		return nil, fmt.Errorf("freno: FRENO_URL has no address such as http://freno.example.com:9777: '%s'", shown)
	}
	isSent := ctx.Err() == nil
	said := get(request)
	if s.adoptSuggestedStore(said, check) {
		return s.ask(ctx, t, wait)
	}
	// Round(0) removes the monotonic clock, which stands still while the machine sleeps.
	if said.status == http.StatusOK && time.Since(asked.Round(0)) > timeToAnswer+wait {
		said = &answer{Message: "the answer came too late"}
	}

	s.mutex.Lock()
	defer s.mutex.Unlock()
	if t != nil && isSent {
		s.logLackOfTurns(said, asked)
		t.store = nil
		if ctx.Err() != nil && said.status == 0 { // the node may have granted the turn just before the cancellation
			t.store = s
		}
	}
	switch {
	case isWrongRequest(said.status) || said.Reason == "NO_SUCH_STORE" || said.Reason == "NO_APP":
		if !s.understood {
			return nil, errors.New("freno: " + s.sentence(said))
		}
	case said.status == 0 || said.status == http.StatusNotFound:
		if s.nodes[0] == node { // else another goroutine has done it
			s.nodes = append(s.nodes[1:], node) // another node may know, or one behind the same address
		}
		client.CloseIdleConnections()
	case said.status == http.StatusOK || said.Reason != "": // without one, it may not have looked at the login
		s.understood = true
	}
	if said.status != http.StatusOK {
		return said, nil
	}
	s.lastAllowed = asked
	if t != nil {
		s.getsNoTurns = said.TurnReuseMillis == nil
	}
	if said.TurnReuseMillis == nil {
		s.validUntil = asked.Add(said.valid())
	} else if t != nil {
		reuse := time.Duration(*said.TurnReuseMillis) * time.Millisecond
		t.store, t.reusableUntil = s, time.Now().Add(reuse)
	}
	return nil, nil
}

// logLackOfTurns needs the mutex.
func (s *storeChecks) logLackOfTurns(said *answer, asked time.Time) {
	switch {
	case said.Reason != "NO_TURN":
		s.noTurnSince, s.hasLoggedNoTurn = time.Time{}, false
	case s.noTurnSince.IsZero():
		s.noTurnSince = asked
	case !s.hasLoggedNoTurn && time.Since(s.noTurnSince) >= timeToReportNoTurn:
		s.hasLoggedNoTurn = true
		log.Printf("freno: %s has had no turn on %s for 30 seconds", s.app, s.store)
	}
}

func (s *storeChecks) query(t *turn, wait time.Duration) string {
	query := ""
	if t != nil {
		query += "&worker=" + t.workerID
	}
	if wait > 0 {
		query += fmt.Sprintf("&wait=%dms", wait.Milliseconds())
	}
	if s.lowPriority {
		query += "&p=low"
	}
	return strings.Replace(query, "&", "?", 1)
}

// tell says why the app waits, once for each reason, and that it goes on.
func (s *storeChecks) tell(refusal *answer) {
	reason, sentence := "", s.app+" resumes on "+s.store
	if refusal != nil {
		reason, sentence = refusal.Reason+strconv.Itoa(refusal.status), s.sentence(refusal)
	}
	s.mutex.Lock()
	defer s.mutex.Unlock()
	if refusal != nil && refusal.status == http.StatusExpectationFailed {
		if sentence == s.toldRule && time.Since(s.lastAllowed) < timeToRepeatRule {
			return
		}
		s.toldRule = sentence
	}
	if reason != s.told {
		s.told = reason
		log.Print("freno: " + sentence)
	}
}

func (s *storeChecks) sentence(refusal *answer) string {
	return fmt.Sprintf("%s must wait on %s: %s", s.app, s.store, refusal.why())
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
