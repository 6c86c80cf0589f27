import type { LayoutPath } from './layout.ts'
import { isSnapshot } from './version.ts'

/**
 * Returns the Content-Type for a file's extension. Responses also need `nosniff` and a sandbox.
 * Otherwise HTML, and XML that renders as HTML, could act with the viewer's permissions
 * (CVE-2024-36115). PDF and other types with their own viewer do not open in a sandbox, so they are
 * served as downloads.
 */
export function mediaTypeOf(path: string): string {
  const extension = path.slice(path.lastIndexOf('.') + 1).toLowerCase()
  return MEDIA_TYPES.get(extension) ?? 'application/octet-stream'
}

/** Reports whether this is the type of a page that may run scripts: HTML, XHTML or SVG. */
export function isPage(mediaType: string): boolean {
  return PAGES.has(mediaType)
}

const PAGES: ReadonlySet<string> = new Set(['text/html', 'application/xhtml+xml', 'image/svg+xml'])

/**
 * Reports whether the path names content that is not meant to change: a release, a timestamped
 * SNAPSHOT or their checksums. Metadata, literal `-SNAPSHOT` names and unversioned files may
 * change. Only the path is examined: a publisher may still replace a release file during its
 * deploy.
 */
export function isImmutable(layout: LayoutPath): boolean {
  switch (layout.kind) {
    case 'artifact':
      return layout.snapshot?.kind !== 'literal'
    case 'checksum':
      return isImmutable(layout.target)
    case 'metadata':
      return false
    case 'other':
      return layout.version !== undefined && !isSnapshot(layout.version)
  }
}

const MEDIA_TYPES: ReadonlyMap<string, string> = new Map(
  [
    { mediaType: 'application/xml', extensions: 'pom xml' },
    { mediaType: 'application/json', extensions: 'json module' },
    {
      mediaType: 'text/plain; charset=utf-8',
      extensions: 'txt asc md properties md5 sha1 sha256 sha512 csv kt java yaml yml',
    },
    // These types need no charset: they declare their own, or inherit it from the page.
    { mediaType: 'text/html', extensions: 'html htm' },
    { mediaType: 'application/xhtml+xml', extensions: 'xhtml' },
    { mediaType: 'text/css', extensions: 'css' },
    { mediaType: 'text/javascript', extensions: 'js mjs' },
    { mediaType: 'image/svg+xml', extensions: 'svg' },
    { mediaType: 'image/png', extensions: 'png' },
    { mediaType: 'image/jpeg', extensions: 'jpg jpeg' },
    { mediaType: 'image/gif', extensions: 'gif' },
    { mediaType: 'image/webp', extensions: 'webp' },
    { mediaType: 'image/x-icon', extensions: 'ico' },
    { mediaType: 'application/java-archive', extensions: 'jar war ear rar hpi aar' },
    { mediaType: 'application/zip', extensions: 'zip' },
    { mediaType: 'application/gzip', extensions: 'gz tgz' },
  ].flatMap(({ mediaType, extensions }) =>
    extensions.split(' ').map((extension) => [extension, mediaType] as const),
  ),
)
