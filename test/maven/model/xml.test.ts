import { describe, expect, it } from 'vitest'
import { utf8 } from '../../../src/base/bytes.ts'
import { BuildListParser } from '../../../src/maven/model/metadata/build-list-parser.ts'
import {
  childrenOf,
  parseXml,
  textOf,
  textsOf,
  type XmlElement,
} from '../../../src/maven/model/xml.ts'
import { hostileXml } from '../large-inputs.ts'

function parse(source: string | Uint8Array, bytesMax = 1_024 * 1_024) {
  return parseXml(typeof source === 'string' ? utf8(source) : source, { root: 'a', bytesMax })
}

function parsed(source: string | Uint8Array): XmlElement {
  const result = parse(source)
  if (!result.ok) throw new Error(result.error.detail)
  return result.value
}

describe('parseXml', () => {
  it('accepts a line end before the declaration, as Maven does, also in a stream', () => {
    const source = '\r\n<?xml version="1.0" encoding="UTF-8"?><metadata/>'
    expect(parseXml(utf8(source), { root: 'metadata', bytesMax: 100 }).ok).toBe(true)
    const stream = new BuildListParser()
    stream.write(utf8(source))
    expect(stream.end().ok).toBe(true)
  })

  it('reads children, texts and nothing of attributes', () => {
    const root = parsed(
      '<?xml version="1.0"?><!-- > --><a x="1>2"><b y=\'"\'> 1 </b><b/><b><![CDATA[<2>]]></b><c>t<d>3</d></c></a>\n',
    )
    expect(textsOf(root, 'b')).toEqual(['1', '<2>'])
    expect(textOf(root, 'b')).toBe('1')
    expect(textOf(root, 'c')).toBe('t')
    expect(childrenOf(root, 'c').map((child) => textOf(child, 'd'))).toEqual(['3'])
    expect(childrenOf(root, 'y')).toEqual([])
    expect(textOf(root, 'missing')).toBeUndefined()
  })

  it('reads a byte order mark, an empty root and character references', () => {
    expect(parsed('\ufeff<a/>')).toEqual({ name: 'a', text: '', children: [] })
    expect(textOf(parsed('<a><b>&lt;&#233;&oslash;</b></a>'), 'b')).toBe('<\u00e9\u00f8')
  })

  it.each([
    ['ISO-8859-1', 'Gr\u00fc\u00dfe', 'Gr\xfc\xdfe'],
    ['iso-8859-15', '5 \u20ac', '5 \xa4'],
    ['windows-1252', '5 \u20ac', '5 \x80'],
    ['Cp1250', '\u0158eka', '\xd8eka'],
    ['KOI8-R', '\u0434\u0430', '\xc4\xc1'],
    ['Shift_JIS', '\u65e5\u672c', '\x93\xfa\x96\x7b'],
    ['ISO8859_15', '5 \u20ac', '5 \xa4'],
    ['ISO_8859_2', '\u0158eka', '\xd8eka'],
    ['KOI8_R', '\u0434\u0430', '\xc4\xc1'],
    ['EUC_JP', '\u65e5\u672c', '\xc6\xfc\xcb\xdc'],
    ['MS932', '\u65e5\u672c', '\x93\xfa\x96\x7b'],
    ['MS949', '\ud55c', '\xc7\xd1'],
    // Of these only ASCII is known: a code page of DOS, and invalid UTF-8.
    ['IBM850', 'Gr\ufffd\ufffde', 'Gr\x81\xe1e'],
    ['UTF-8', 'Gr\ufffd\ufffde', 'Gr\xfc\xdfe'],
  ])('reads %s where it is declared', (encoding, expected, written) => {
    const source = `<?xml version='1.0' encoding = '${encoding}' ?>\r\n<a><b>${written}</b></a>`
    expect(textOf(parsed(Buffer.from(source, 'latin1')), 'b')).toBe(expected)
  })

  it.each(['', 'UTF-8', 'UTF-16', 'utf-16le'])('reads UTF-16 declared as "%s"', (encoding) => {
    const declaration = encoding === '' ? '' : `<?xml version="1.0" encoding="${encoding}"?>`
    // XML requires a byte order mark if there is no declaration.
    for (const mark of encoding === '' ? ['\ufeff'] : ['', '\ufeff']) {
      const little = Buffer.from(`${mark}${declaration}<a><b>\u20ac</b></a>`, 'utf16le')
      const big = Buffer.from(little).swap16()
      expect([little, big].map((bytes) => textOf(parsed(bytes), 'b'))).toEqual(['\u20ac', '\u20ac'])
    }
  })

  it.each([
    '<!DOCTYPE a>',
    '<!DOCTYPE a PUBLIC "->" \'http://127.0.0.1/">\'>',
    '<?x <!-- ?><!-- --><!DOCTYPE a SYSTEM "a.dtd" [ ] >',
    '<!DOCTYPE a [<!ENTITY x "]>"><!ELEMENT a ANY><!-- \' ]> --><?x "]> ?>]>',
    '<!DOCTYPE a [<!ENTITY x SYSTEM "file:///etc/passwd">]>',
  ])('passes over the document type %s', (type) => {
    expect(textOf(parsed(`${type}\n<a><b>1</b></a>`), 'b')).toBe('1')
  })

  it('reads children that are named like members of every object', () => {
    const root = parsed(
      '<a><constructor>1</constructor><__proto__>2</__proto__><toString/><_>3</_></a>',
    )
    expect(textOf(root, 'constructor')).toBe('1')
    expect(textsOf(root, '__proto__')).toEqual(['2'])
    expect(textOf(root, '_')).toBe('3')
    expect(textOf(root, 'hasOwnProperty')).toBeUndefined()
    expect(childrenOf(root, 'valueOf')).toEqual([])
  })

  it.each([
    ['', 'malformed'],
    ['   ', 'malformed'],
    ['x', 'malformed'],
    ['<b/>', 'malformed'],
    ['<constructor/>', 'malformed'],
    ['<a>', 'malformed'],
    ['<a', 'malformed'],
    ['<a><!-- </a>', 'malformed'],
    ['<a><![CDATA[</a>', 'malformed'],
    ['<a x="></a>', 'malformed'],
    ['<a></b>', 'malformed'],
    ['</a>', 'malformed'],
    ['<a><b></a></b>', 'malformed'],
    ['<a/><a/>', 'malformed'],
    ['<a/>junk', 'malformed'],
    ['<a/>junk<!-- -->', 'malformed'],
    ['<a/></a>', 'malformed'],
    ['<a x=1/>', 'malformed'],
    ['<a>&unknown;</a>', 'malformed'],
    ['{"a":1}', 'malformed'],
    ['<a>\b</a>', 'malformed'],
    ['<a>&#8;</a>', 'malformed'],
    ['<a>&#xD800;</a>', 'malformed'],
    ['<a>&#xFFFE;</a>', 'malformed'],
    ['<?xml version="1.0" encoding="UTF-16"?><a/>', 'malformed'],
    ['<!doctype a><a/>', 'malformed'],
    ['<!DOCTYPE a', 'malformed'],
    ['<!DOCTYPE a [>', 'malformed'],
    ['<!DOCTYPE a [<!-- ]>', 'malformed'],
    ['<a><!DOCTYPE a></a>', 'malformed'],
    ['<a/><!DOCTYPE a>', 'malformed'],
    ['<a><!ELEMENT b></a>', 'malformed'],
    ['<!DOCTYPE a [<!ENTITY x SYSTEM "file:///etc/passwd">]><a>&x;</a>', 'malformed'],
    ['<!DOCTYPE a [<!ENTITY b "&c;&c;"><!ENTITY c "&d;&d;">]><a>&b;</a>', 'malformed'],
    [`<a>${'<b>'.repeat(101)}`, 'too-complex'],
    [`<a>${'<b/>'.repeat(20_000)}</a>`, 'too-complex'],
  ])('refuses %.60s: %s', (source, kind) => {
    const result = parse(source)
    expect(result).toMatchObject({ ok: false, error: { kind } })
    expect(!result.ok && result.error.detail).toMatch(/^The .*\.$/)
  })

  it('reads only the children that are asked for, and does not count the others', () => {
    const skipped = `<skip x=">"><b>9</b><!-- </skip> --><skip/><![CDATA[</skip>]]></skip>`
    const many = `<skip>${'<c/>'.repeat(30_000)}</skip>`
    const source = `<a><b>1</b>${skipped}<b>2</b><bb>3</bb><skip/><c><skip>4</skip></c>${many}</a>`
    const result = parseXml(utf8(source), { root: 'a', bytesMax: 1e6, children: ['b', 'c'] })
    const leaf = (name: string, text: string) => ({ name, text, children: [] })
    expect(result).toEqual({
      ok: true,
      value: {
        name: 'a',
        text: '',
        children: [
          leaf('b', '1'),
          leaf('b', '2'),
          { name: 'c', text: '', children: [leaf('skip', '4')] },
        ],
      },
    })
  })

  it.each([
    ['<a><skip></a>', 'malformed'],
    ['<a><skip>', 'malformed'],
    ['<a><skip', 'malformed'],
    ['<a><skip><!DOCTYPE x></skip></a>', 'malformed'],
    [`<a><skip>${'<x>'.repeat(200)}`, 'too-complex'],
  ])('refuses %.40s where only some children are read: %s', (source, kind) => {
    const options = { root: 'a', bytesMax: 1e6, children: ['b'] }
    expect(parseXml(utf8(source), options)).toMatchObject({ error: { kind } })
  })

  it.each([
    ['<?xml version="1.0" encoding="UTF-16"?><a/>', 'declares UTF-16 but uses another encoding'],
    ['<!DOCTYPE a [<!ENTITY x "1">]><a>&x;</a>', 'ignores entities declared in a DOCTYPE'],
  ])('says what is wrong with %s', (source, reason) => {
    const result = parse(source)
    expect(!result.ok && result.error.detail).toContain(reason)
  })

  it('refuses a document above the size given, and reads one of it', () => {
    expect(parse('<a>1</a>', 7)).toMatchObject({ error: { kind: 'too-large' } })
    expect(parse('<a>1</a>', 8)).toMatchObject({ ok: true, value: { text: '1' } })
  })

  it('reads as deep and as much as is allowed', () => {
    expect(parse(`<a>${'<b>'.repeat(99)}${'</b>'.repeat(99)}</a>`).ok).toBe(true)
    expect(parse(`<a>${'<b/>'.repeat(19_999)}</a>`).ok).toBe(true)
  })

  it('refuses documents made to be hard, but for those that are only text', () => {
    const accepted = hostileXml().filter((source) => parse(source).ok)
    expect(accepted.map((source) => source.slice(0, 6))).toEqual(['<a>]]>', '<a>   '])
  })
})
