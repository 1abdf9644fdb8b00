// Hands an issuer's answer to the dashboard that has asked for it.

const answer = location.search
history.replaceState(null, '', location.pathname)
// An issuer's pages may cut the link to the window's opener, but not this channel.
const channel = new BroadcastChannel('sign-in')
channel.onmessage = () => close()
channel.postMessage(answer)

export {}
