// Follows an old link to a section or a page that is now elsewhere.
function followMovedSection() {
  const formerPage = new URLSearchParams(location.search).get('from')
  const id = (formerPage ? `${formerPage}/` : '') + location.hash.slice(1)
  const moved = document.getElementById(id)?.closest('.moved')
  // Later clicks on this page mean its own anchors, not those of the former page.
  if (formerPage) history.replaceState(null, '', location.pathname + location.hash)
  const link = moved?.querySelector('a')
  if (link) location.replace(link.href)
  // Text that has left the site has no link, but a note, which the style sheet shows for the URL's anchor.
  else if (moved && formerPage) location.replace(`#${id}`)
}

followMovedSection()
addEventListener('hashchange', followMovedSection)
