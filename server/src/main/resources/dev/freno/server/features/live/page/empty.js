import { enter } from './data.js'
import { h } from './dom.js'
import { sentence } from './words.js'

export const still = (...children) => ({ element: h('div.empty', null, children), update() {} })

export const asking = () => still(h('p.quiet', null, 'Waits for the node to answer…'))

export const noStores = () => still(h('h1', null, 'No stores yet'),
  h('p', null, 'freno watches nothing, so each check is answered 404. Name a store in the configuration; it is read again within seconds:'),
  h('pre', null, `"Stores": { "MySQL": { "Clusters": {
  "main1": { "StaticHostsSettings": {
    "Hosts": ["replica1.example.com"]
  } }
} } }`), h('p', null, h('code', null, 'freno config check'), ' tells all that is wrong, at once.'),
  h('p', null, 'For one database, no file is needed: ', h('code', null, 'freno serve --database mysql://freno@db1/shop')))

/** Shown where the node wants a login, and to those who may look and want to do more. */
export function login(state, { go }) {
  const why = h('p.wrong', { role: 'alert' })
  let tried = null
  const submit = event => {
    event.preventDefault()
    tried = Object.fromEntries(new FormData(event.target))
    enter(tried.name, tried.password)
  }
  const field = (label, props) => h('label', null, label, h('input', { required: true, ...props }))
  const element = h('div.empty', null, h('h1', null, state.refusal ? 'Log in to see the stores' : 'Log in to change something'),
    h('form', { onsubmit: submit },
      field('Name', { name: 'name', autocomplete: 'username' }),
      field('Password or token', { name: 'password', type: 'password', autocomplete: 'current-password' }),
      h('button.do', null, 'Log in')),
    why, h('p.quiet', null, 'Checks go on as before, whoever is logged in.'))

  function update({ refusal, you }) {
    why.textContent = tried && refusal ? sentence(refusal) : ''
    if (!refusal && you.name && you.name === tried?.name) go('#/')
  }
  return { title: 'Log in', element, update }
}
