import { bars } from './chart.js'
import { endRule, exempt, isBehind, ruleLine, throttleButton } from './dialog.js'
import { canvas, h, icon, list, say, settle } from './dom.js'
import { appHistory, heldApps } from './server.js'
import { describeWork } from './turns.js'
import { describeLastHour, waitsForStore, waitsTable } from './waits.js'
import * as words from './words.js'
import { summarizeWork, urgency } from './work.js'

const hour = 3_600_000, redraw = 30_000, storesShown = 5
const sum = (row, of) => row.now.reduce((sum, one) => sum + of(one), 0)
const held = row => sum(row, one => one.refusedByStore + one.refusedByRule)
const waits = row => row.now.filter(waitsForStore)
const silent = (rules, apps) => [...new Set(rules.map(rule => rule.app))].filter(app => !apps.some(one => words.sameName(one.name, app)))

/** All apps, a row for each; or one app, a row for each store that it asks. */
export default function apps(state, { name }) {
  const title = h('h1'), axis = h('div.axis'), said = h('p.quiet'), own = h('ul.rules')
  const click = ({ target }) => target.dataset.letGo ? exempt(state, { app: target.dataset.letGo, store: target.dataset.store }) : endRule(state, target)
  const rows = h('div', { onclick: click }), causes = name && waitsTable(name)
  const element = h('div', null,
    h('section.band', null,
      h('div.head', null, title, name && h('a', { href: '#/apps' }, 'All apps'), throttleButton(state, { app: name })),
      h('div', { onclick: click }, own),
      h('p.key', null, [['ok', 'accepted'], ['held', 'refused by the store'], ['hand', 'refused by a rule']]
        .map(([kind, text]) => h('span', null, h(`i.${kind}`), text)))),
    h('div.app.scale', { 'aria-hidden': 'true' }, h('span'), axis), rows, said, causes?.element)

  const all = (apps, { rules, exempt: exemptions }) => name
    ? apps.filter(app => app.name === name).flatMap(app => app.now.map(one => ({ app: name, store: one.store, now: [one] })))
    : [...apps.map(app => ({ app: app.name, now: app.now })), ...silent([...rules, ...exemptions], apps).map(app => ({ app, now: [] }))]
  const label = row => row.store ? state.stores.find(one => one.name === row.store)?.short ?? words.short(row.store) : row.app
  /** Those for the app itself, and those that hold it on the stores that it asks. */
  const rulesOf = (state, app, now = []) => [state.rules, state.exempt].flatMap(rules => [...new Set([
    ...rules.filter(rule => words.sameName(rule.app, app)),
    ...(now.length ? now : [{ store: '' }]).flatMap(one => words.rulesOf(rules, app, one.store))])])
  const line = (rule, app) => ruleLine(state, rule,
    `${words.capital(words.rule(rule))}${words.sameName(rule.app, app) ? '' : ` by the rule for ${rule.app}`}`, app)

  /** Of several stores each has a row of its own where the app is opened. */
  function letGo(state, row) {
    const [store, more] = waits(row).map(one => state.stores.find(known => known.name === one.store))
    return !more && isBehind(store) && h('button.change', { 'data-let-go': row.app, 'data-store': store.short,
      'aria-label': `Exempt ${row.app} although ${store.short} is behind` }, 'Exempt')
  }

  // The past of an app is asked for when its row is seen; all stores of one app come with one answer.
  const seen = new Set(), pasts = new Map()
  const watcher = new IntersectionObserver(entries => entries.forEach(({ target, isIntersecting }) => {
    seen[isIntersecting ? 'add' : 'delete'](target)
    if (isIntersecting) drawPast(target)
  }))
  function past(app) {
    const known = pasts.get(app)
    if (known && state.now - known.at < redraw) return known.answer
    const answer = appHistory(app, state.now - hour, state.now).catch(() => null)
    pasts.set(app, { at: state.now, answer })
    return answer
  }
  async function drawPast(element) {
    const { row, children: [, chart] } = element, told = await past(row.app)
    const stores = told?.stores.filter(one => !row.store || one.store === row.store)
    if (!stores?.length || element.drawn === told || !element.isConnected) return
    element.drawn = told
    const add = key => told.times.map((_, i) => stores.reduce((sum, store) => sum + store[key][i], 0))
    // An app that has only given way to apps of higher priority gets no red bars.
    const hasOnlyGivenWay = stores.every(store => Object.keys(store.reasons).every(reason => /^(OK|EXEMPT|APP_DENIED|LOW_PRIORITY|THRESHOLD_AHEAD)$/i.test(reason)))
    bars(chart, { allowed: add('allowed'), refusedByRule: add('refusedByRule'), refusedByStore: add('refusedByStore').map(count => hasOnlyGivenWay ? 0 : count) })
  }
  // For how long all were held comes with one answer.
  let lately = { at: 0, waits: [] }
  function readHeld(now) {
    lately.at = now
    heldApps(now - hour, now).then(answer => { lately.waits = answer.waits }, () => {})
  }
  const waitedLately = row => lately.waits.filter(one => one.app === row.app && (!row.store || one.store === row.store))

  function make(row) {
    const element = h('div.app', null, h('div.name'), canvas(), h('div'))
    element.row = row
    watcher.observe(element)
    return element
  }

  const mostHeldFirst = settle(rows, label, held)
  function update(state, find) {
    if (state.connected && state.now - lately.at >= redraw) readHeld(state.now)
    causes?.update(state)
    const found = mostHeldFirst(all(state.apps, state), state.now).filter(row => label(row).toLowerCase().includes(find))
    say(title, name ?? summarizeWork(state.apps))
    say(axis, h('span', null, words.clock(state.now - hour)), h('span', null, 'now'))
    if (name) list(own, rulesOf(state, name, state.apps.find(app => app.name === name)?.now), rule => `${rule.store} ${rule.ratio == null}`, () => h('li'), (row, rule) => say(row, line(rule, name)))
    say(said, !found.length && (name ? `${name} does not ask now.` : find ? `No app matches “${find}”.` : 'No app has asked yet.'))
    list(rows, found, label, make, (element, row) => {
      const [what, , why] = element.children, asked = sum(row, one => one.allowed + (one.paced ?? 0)) + held(row), rules = name ? [] : rulesOf(state, row.app, row.now)
      const uses = row.now.filter(one => one.work).sort((a, b) => urgency(a) - urgency(b)), work = uses.slice(0, storesShown).map(describeWork)
      element.row = row
      say(what, h('a', { href: row.store ? words.toStore(row.store) : words.toApp(row.app), 'data-move': true }, label(row)),
        h('span', null, row.now.length ? `${asked.toLocaleString('en')} ${asked === 1 ? 'check' : 'checks'} a minute` : 'does not ask now'))
      say(why,
        waits(row).length > 0 && h('p', null, icon('behind'), 'Waits for ', words.storeLinks(waits(row).map(one => one.store)),
          letGo(state, row)),
        rules.map(rule => h('p', null, line(rule, row.app))),
        work.map(text => h('p', null, text)),
        uses.length > work.length && h('p', null, h('a', { href: words.toApp(row.app) }, `All ${uses.length} stores of ${row.app}`)),
        !waits(row).length && !rules.length && asked > 0 && !work.length
          && h('p.quiet', null, held(row) ? 'Held by a rule' : 'Runs freely'),
        waitedLately(row).length > 0 && h('p.quiet', null, describeLastHour(waitedLately(row))))
    })
    seen.forEach(element => element.isConnected ? drawPast(element) : seen.delete(element))
  }
  return { title: name ?? 'Apps', element, update, close: () => watcher.disconnect() }
}
