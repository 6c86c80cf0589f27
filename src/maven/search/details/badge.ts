/** Renders version badges for READMEs. */
import { isSnapshot } from '../../model/version.ts'

/** Maximum length of the label and of the version, so that the badge fits beside a title. */
const TEXT_LENGTH_MAX = 60

const PADDING = 6

/** Background colours. White text has a contrast ratio above 4.5 on each. */
const COLOURS = { label: '#555', release: '#0b6bb3', snapshot: '#a85400' }

/** Renders the badge as an SVG image without scripts, styles or external references. */
export function renderBadge(label: string, version: string): string {
  const left = layOutText(label)
  const right = layOutText(version)
  const width = left.width + right.width
  const colour = isSnapshot(version) ? COLOURS.snapshot : COLOURS.release
  const textAt = (start: number, part: Part) =>
    `<text x="${start + PADDING}" y="14" textLength="${part.width - 2 * PADDING}">${part.xml}</text>`
  return [
    `<svg xmlns="http://www.w3.org/2000/svg" width="${width}" height="20" role="img">`,
    `<title>${left.xml}: ${right.xml}</title>`,
    `<clipPath id="r"><rect width="${width}" height="20" rx="3"/></clipPath>`,
    '<g clip-path="url(#r)">',
    `<rect width="${left.width}" height="20" fill="${COLOURS.label}"/>`,
    `<rect x="${left.width}" width="${right.width}" height="20" fill="${colour}"/>`,
    '</g>',
    '<g fill="#fff" font-family="Verdana,DejaVu Sans,sans-serif" font-size="11">',
    textAt(0, left),
    textAt(left.width, right),
    '</g></svg>',
    '',
  ].join('\n')
}

type Part = { readonly xml: string; readonly width: number }

function layOutText(text: string): Part {
  const characters = [...text.replace(/\p{C}/gu, '')].slice(0, TEXT_LENGTH_MAX)
  const width = characters.reduce((sum, character) => sum + widthOf(character), 0)
  const xml = characters.join('').replace(/[&<>]/g, (special) => `&#${special.charCodeAt(0)};`)
  return { xml, width: Math.ceil(width) + 2 * PADDING }
}

/** Estimates a character's width in Verdana at 11 px. SVG's `textLength` corrects the error. */
function widthOf(character: string): number {
  if (/[ijlI.,:;'|! ]/.test(character)) return 3.6
  if (/[frt()-]/.test(character)) return 4.7
  return /[mwMW]|[^ -~]/.test(character) ? 10 : 7
}
