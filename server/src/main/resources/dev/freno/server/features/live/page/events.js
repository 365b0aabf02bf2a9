import { storeOf } from './data.js'
import { h, icon, list, say } from './dom.js'
import { pastEvents } from './server.js'
import * as words from './words.js'

const kinds = [['', 'All'], ['HAND', 'Rules'], ['BEHIND FAILING OK', 'Stores'], ['HOSTS', 'Hosts'], ['GROUP CONFIG', 'freno']]
const signs = { HOSTS: 'out', CONFIG: 'group' }
export const sign = ({ type }) => signs[type] ?? type.toLowerCase()
const around = ({ store, at }) => words.toStore(storeOf(store).name, at - 15 * 60_000, at + 10 * 60_000)

/** Each node tells of itself as "this node", and others read it, too. */
export const text = event => words.local(event.text).replace(/^This node/, event.node)

/** One line of a list of events; the full list has headings for days, links to the store at that time, and says where a change came from. */
function entry(event, full) {
  const said = words.origin(event), day = !full && !words.isToday(event.at) && `${words.day(event.at).slice(4, 10)} `
  return h('li', null,
    h('time', { datetime: new Date(event.at).toISOString() }, day, words.clock(event.at, true)), icon(sign(event)),
    h('p', null, full && storeOf(event.store) ? h('a', { href: around(event), 'data-move': true }, text(event)) : text(event),
      said && h('span', null, said, full && event.from && ` (from ${event.from})`)))
}

/** Made again when a new day begins: what was today's then needs its day. */
export const showEvents = (parent, events) => list(parent, events, event => `${event.id} ${words.day(Date.now())}`, event => entry(event))

/** Newest first, each once. */
export const mergeEvents = (...lists) => [...new Map(lists.flat().map(event => [event.id, event])).values()].sort((a, b) => b.at - a.at)

export default function events(state, { query }) {
  const kind = query.get('kind') ?? '', rows = h('ol.events'), note = h('p.quiet', { role: 'status' })
  const links = kinds.map(([value, text]) => h('a', { href: `#/events?kind=${value}`, 'aria-current': value === kind && 'true' }, text))
  let older = [], find = ''
  const more = h('button', { onclick: async () => {
    more.disabled = true
    const last = older.at(-1) ?? state.events.at(-1)
    try {
      const past = await pastEvents({ limit: 200 }, 0, last?.at ?? state.now)
      older = mergeEvents(older, past.events)
      more.hidden = !past.more
      say(note, past.missing.map(one => `${one.node} ${one.why}: what it saw is missing. `))
    } catch (error) {
      say(note, error.message)
    }
    more.disabled = false
    update(state, find)
  } }, 'Earlier')
  const element = h('div', null,
    h('section.band', null, h('h1', null, 'Events'), h('nav', { 'aria-label': 'Show' }, links)), rows, note, h('p.more', null, more))

  function update(state, wanted) {
    find = wanted
    const found = mergeEvents(state.events, older).filter(event => (!kind || kind.split(' ').includes(event.type)) &&
      [event.text, event.store, event.app, event.by, event.reason].join(' ').toLowerCase().includes(find))
    const lines = found.flatMap((event, i) => {
      const day = words.day(event.at)
      return i > 0 && day === words.day(found[i - 1].at) ? [event] : [{ id: day }, event]
    })
    list(rows, lines, line => line.id, line => line.at ? entry(line, true) : h('li.day', null, h('h2', null, line.id)))
  }
  return { title: 'Events', element, update }
}
