/** Splits source text into highlighted tokens. The text never becomes markup. */
import groovy from 'highlight.js/lib/languages/groovy'
import java from 'highlight.js/lib/languages/java'
import json from 'highlight.js/lib/languages/json'
import kotlin from 'highlight.js/lib/languages/kotlin'
import properties from 'highlight.js/lib/languages/properties'
import scala from 'highlight.js/lib/languages/scala'
import xml from 'highlight.js/lib/languages/xml'
import { createLowlight } from 'lowlight'

export type Token = { readonly text: string; readonly style?: string | undefined }

const lowlight = createLowlight({ groovy, java, json, kotlin, properties, scala, xml })

type TreeNode = ReturnType<typeof lowlight.highlight>['children'][number]

/** Longer text stays plain. This much is highlighted in about half a second. */
const TEXT_LENGTH_MAX = 400_000

/** Text with a longer line stays plain, because some grammars take quadratic time on it. */
const LINE_LENGTH_MAX = 2_000

/** Returns the tokens of each line. The language follows from the file's extension. */
export function highlightLines(text: string, path: string): Token[][] {
  const content = text.replace(/\n$/, '')
  const language = path.slice(path.lastIndexOf('.') + 1)
  const plain = content.split('\n')
  const isTooLong =
    content.length > TEXT_LENGTH_MAX || plain.some(({ length }) => length > LINE_LENGTH_MAX)
  if (isTooLong || !lowlight.registered(language)) return plain.map((line) => [{ text: line }])

  const lines: Token[][] = [[]]
  const visit = (node: TreeNode, style?: string) => {
    if (node.type === 'element') {
      const [own] = [node.properties['className']].flat()
      for (const child of node.children) visit(child, String(own))
    } else if (node.type === 'text') {
      for (const [index, part] of node.value.split('\n').entries()) {
        if (index > 0) lines.push([])
        if (part !== '') lines.at(-1)?.push({ text: part, style })
      }
    }
  }
  for (const node of lowlight.highlight(language, content).children) visit(node)
  return lines
}
