// Follows an old link to a section that is now on another page.
function followMovedSection() {
  const link = document.getElementById(location.hash.slice(1))?.closest('.moved')?.querySelector('a')
  if (link) location.replace(link.href)
}

followMovedSection()
addEventListener('hashchange', followMovedSection)
