// Follows an old link to a section or a page that is now elsewhere.
function followMovedSection() {
  const moved = document.getElementById(location.hash.slice(1))?.closest('.moved') ?? document.querySelector('.moved-page')
  const link = moved?.querySelector('a')
  if (link) location.replace(link.href)
}

followMovedSection()
addEventListener('hashchange', followMovedSection)
