/** Keeps Maven's `<proxy>` entries from taking the requests for a server that is reached directly. */
import { xmlText } from '../../../base/build-settings/snippet.ts'
import { addedMark } from './marks.ts'
import { type SettingsFile, textIn } from './settings-file.ts'
import { append, childOf, remove, replace, type XmlElement } from './xml-edit.ts'

type Plan = { readonly id: string; readonly global: SettingsFile | undefined }

/**
 * Adds the URL's host to the `<nonProxyHosts>` of each proxy that Maven would use for it. A proxy
 * of Maven's installation is overridden by a copy.
 */
export function withDirectHost(before: SettingsFile, url: URL, { id, global }: Plan): SettingsFile {
  let file = before
  for (const proxy of global?.entries('proxies') ?? []) {
    const isHidden = file.entries('proxies').some((each) => idOf(each) === idOf(proxy))
    if (isHidden || !takesRequests(proxy, url)) continue
    const fields = proxy.children.map(
      ({ name }) => `  <${name}>${xmlText(textIn(proxy, name))}</${name}>`,
    )
    file = file.add('proxies', ['<proxy>', `  ${addedMark(id)}`, ...fields, '</proxy>'])
  }
  const host = url.hostname
  const mark = addedMark(id, host)
  // Edit the last proxy first, so that the offsets of the others stay valid.
  const proxies = file.entries('proxies').filter((proxy) => takesRequests(proxy, url))
  return file.edit((text) =>
    proxies.reduceRight((xml, proxy) => {
      const list = childOf(proxy, 'nonProxyHosts')
      const hosts = [textIn(proxy, 'nonProxyHosts'), host].filter((each) => each !== '').join('|')
      const line = `<nonProxyHosts>${xmlText(hosts)}</nonProxyHosts>${mark}`
      return list ? replace(xml, list, line) : append(xml, proxy, [line])
    }, text),
  )
}

/** Removes the hosts that `withDirectHost` has added for the server `id`. */
export function withoutDirectHosts(file: SettingsFile, id: string): SettingsFile {
  for (const proxy of file.entries('proxies')) {
    const list = childOf(proxy, 'nonProxyHosts')
    const hosts = textIn(proxy, 'nonProxyHosts').split('|')
    const added = hosts.find((host) => file.xmlOf(proxy).includes(addedMark(id, host)))
    if (list === undefined || added === undefined) continue
    const kept = hosts.filter((host) => host !== added).join('|')
    const line = `<nonProxyHosts>${xmlText(kept)}</nonProxyHosts>`
    const changed = file.edit((xml) => {
      const edited = kept === '' ? remove(xml, list) : replace(xml, list, line)
      return edited.replace(addedMark(id, added), '')
    })
    return withoutDirectHosts(changed, id)
  }
  return file
}

function idOf(proxy: XmlElement): string {
  return textIn(proxy, 'id') || 'default'
}

/** Applies maven-resolver's DefaultProxySelector, where HTTPS falls back to an `http` proxy. */
function takesRequests(proxy: XmlElement, { protocol, hostname }: URL): boolean {
  const proxyProtocol = `${textIn(proxy, 'protocol').toLowerCase() || 'http'}:`
  if (textIn(proxy, 'active') === 'false' || ![protocol, 'http:'].includes(proxyProtocol)) {
    return false
  }
  return !textIn(proxy, 'nonProxyHosts')
    .split('|')
    .map((pattern) => pattern.split('*').map(RegExp.escape).join('.*'))
    .some((pattern) => new RegExp(`^${pattern}$`, 'i').test(hostname))
}
