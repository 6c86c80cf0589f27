import { readdirSync, readFileSync } from 'node:fs'
import { join, relative } from 'node:path'
import { parseAst } from 'vitest/node'

/** One file as the checkers see it: `path` is relative to the project, with forward slashes. */
export type SourceFile = { readonly path: string; readonly text: string }

type Import = {
  /** Undefined when it is computed at run time. */
  readonly specifier: string | undefined
  /** What is taken from the module; `*` is all of it. */
  readonly names: readonly string[]
  readonly line: number
}

/** A name with its place: a declaration, or a global or static method that is read. */
type Named = { readonly name: string; readonly line: number }

/** A `${…}` in a template, or a `{…}` in the text of an element. */
type Insertion = {
  /** The text that precedes it. Earlier insertions appear as their first name in `‹›`. */
  readonly before: string
  /** The source of each value that it can insert, apart from literals. */
  readonly values: readonly string[]
  readonly line: number
}

/** A place that searches a value for fixed words, or compares the value with a phrase. */
type TextMatch = {
  /** The last name in the expression that is searched: `detail` in `error.detail.trim()`. */
  readonly subject: string
  readonly line: number
}

export type Facts = {
  readonly imports: readonly Import[]
  /** Top-level and nested declarations of functions, classes, types and variables. */
  readonly declared: readonly Named[]
  /** Free names that are read (`process`), static members (`Date.now`), and constructions without arguments (`new Date()`). */
  readonly uses: readonly Named[]
  /** The lines with a spread of `this`, or of a literal into another literal. */
  readonly packedLines: readonly number[]
  readonly insertions: readonly Insertion[]
  readonly textMatches: readonly TextMatch[]
}

/** Every TypeScript file under `folders` of the project, in order of path. */
export function readSources(...folders: string[]): SourceFile[] {
  const root = join(import.meta.dirname, '../../..')
  return folders
    .flatMap((folder) => readdirSync(join(root, folder), { recursive: true, withFileTypes: true }))
    .filter((entry) => entry.isFile() && /\.tsx?$/.test(entry.name))
    .map((entry) => join(entry.parentPath, entry.name))
    .sort()
    .map((path) => ({
      path: relative(root, path).replaceAll('\\', '/'),
      text: readFileSync(path, 'utf8'),
    }))
}

/** The files that may touch sockets, files, timers, the wall clock or randomness. */
export function isIoFile(path: string): boolean {
  const inIoFolder =
    /^src\/(node|outbound|cli|console|client|build-tools|configuration|migration|mirror)\//.test(
      path,
    )
  return inIoFolder || /[/.](http|tcp|disk|driver|process)\.ts$/.test(path)
}

/** What a file imports, declares and uses, read from its syntax tree. */
export function factsOf(file: SourceFile): Facts {
  const facts = PARSED.get(file.text) ?? readFacts(file)
  PARSED.set(file.text, facts)
  return facts
}

/** By the text of a file: several house tests read the whole source, often in one process. */
const PARSED = new Map<string, Facts>()

function readFacts(file: SourceFile): Facts {
  const found = { imports: [] as Import[], declared: [] as Named[], uses: [] as Named[] }
  const packedLines: number[] = []
  const insertions: Insertion[] = []
  const textMatches: TextMatch[] = []
  const bindings = new Set<string>()
  const lineStarts = [...file.text.matchAll(/^/gm)].map(({ index }) => index)
  const lineOf = (node: Node) => lineStarts.findLastIndex((start) => start <= node.start) + 1

  const visit = (node: Node, inType: boolean) => {
    const imported = importOf(node)
    if (imported !== undefined) found.imports.push({ ...imported, line: lineOf(node) })
    if (isPacked(node)) packedLines.push(lineOf(node))
    for (const insertion of insertionsOf(node, file.text)) {
      insertions.push({ ...insertion, line: lineOf(node) })
    }
    const subject = lastNameOf(searchedIn(node))
    if (subject !== undefined) textMatches.push({ subject, line: lineOf(node) })
    for (const name of bindingsOf(node)) bindings.add(name)
    const declared = DECLARATIONS.has(node.type) ? nameOf(node['id']) : undefined
    if (declared !== undefined) found.declared.push({ name: declared, line: lineOf(node) })
    const used = inType ? undefined : useOf(node)
    if (used !== undefined) found.uses.push({ name: used, line: lineOf(node) })
    for (const [key, child] of childrenOf(node)) visit(child, inType || TYPE_KEYS.has(key))
  }
  const program = parseAst(file.text, { lang: file.path.endsWith('x') ? 'tsx' : 'ts' }, file.path)
  for (const [, child] of childrenOf(program as unknown as Node)) visit(child, false)

  const isFree = (name: string) => !bindings.has(name.replace(/^new /, '').split(/[.(]/)[0] ?? '')
  const uses = found.uses.filter((use) => isFree(use.name))
  return { ...found, packedLines, insertions, textMatches, uses }
}

type Node = {
  readonly type: string
  readonly start: number
  readonly end: number
  readonly [key: string]: unknown
}

const DECLARATIONS = new Set([
  'FunctionDeclaration',
  'ClassDeclaration',
  'TSTypeAliasDeclaration',
  'TSInterfaceDeclaration',
  'VariableDeclarator',
])

/** Below these keys there are types, which vanish. */
const TYPE_KEYS = new Set(['typeAnnotation', 'typeArguments', 'typeParameters', 'returnType'])

/** Uses plain loops, because it runs for millions of nodes. */
function childrenOf(node: Node): [string, Node][] {
  const children: [string, Node][] = []
  for (const key in node) {
    const value = node[key]
    if (typeof value !== 'object' || value === null) continue
    const isLabel = (key === 'property' || key === 'key') && node['computed'] !== true
    for (const child of Array.isArray(value) ? value : [value]) {
      if (!isNode(child)) continue
      const isName = isLabel && child.type === 'Identifier'
      children.push([key, isName ? { ...child, type: 'Label' } : child])
    }
  }
  return children
}

function isNode(value: unknown): value is Node {
  return typeof value === 'object' && value !== null && 'type' in value && 'start' in value
}

function nameOf(node: unknown): string | undefined {
  if (!isNode(node)) return undefined
  const name = node['name'] ?? node['value']
  return typeof name === 'string' ? name : undefined
}

function importOf(node: Node): { specifier: string | undefined; names: string[] } | undefined {
  const source = node['source']
  const specifier = isNode(source) && source.type === 'Literal' ? nameOf(source) : undefined
  if (node.type === 'ImportDeclaration' || node.type === 'ExportNamedDeclaration') {
    if (!isNode(source)) return undefined
    const specifiers = (node['specifiers'] as Node[] | undefined) ?? []
    const names = specifiers.map((one) => {
      if (one.type === 'ImportNamespaceSpecifier') return '*'
      if (one.type === 'ImportDefaultSpecifier') return 'default'
      return nameOf(one['imported'] ?? one['local']) ?? '*'
    })
    return { specifier, names }
  }
  if (node.type === 'ExportAllDeclaration' || node.type === 'ImportExpression') {
    return { specifier, names: ['*'] }
  }
  if (node.type === 'TSImportType') return { specifier, names: ['*'] }
  return undefined
}

function isPacked({ type, argument }: Node): boolean {
  const spread = ['ThisExpression', 'ObjectExpression', 'ArrayExpression']
  return type === 'SpreadElement' && isNode(argument) && spread.includes(argument.type)
}

function bindingsOf(node: Node): string[] {
  const targets = [node['id'], node['local'], ...((node['params'] as unknown[] | undefined) ?? [])]
  return targets.filter(isNode).flatMap(namesInPattern)
}

function namesInPattern(node: Node): string[] {
  if (node.type === 'Identifier') return [nameOf(node) ?? '']
  const inner = [node['properties'], node['elements'], node['value'], node['left']].flat()
  return inner.concat(node['argument']).filter(isNode).flatMap(namesInPattern)
}

function useOf(node: Node): string | undefined {
  const callee = nameOf(node['callee'])
  const isBare = Array.isArray(node['arguments']) && node['arguments'].length === 0
  if (node.type === 'NewExpression' && callee !== undefined && isBare) return `new ${callee}()`
  if (node.type === 'CallExpression' && callee !== undefined) return `${callee}()`
  if (node.type === 'MemberExpression' && nameOf(node['object']) !== undefined) {
    return `${nameOf(node['object'])}.${nameOf(node['property'])}`
  }
  return node.type === 'Identifier' ? nameOf(node) : undefined
}

function insertionsOf(node: Node, source: string): Omit<Insertion, 'line'>[] {
  const textOf = ({ start, end }: Node) => source.slice(start, end)
  let before = ''
  return (piecesOf(node) ?? []).flatMap((piece) => {
    if (typeof piece === 'string') {
      before += piece
      return []
    }
    const insertion = { before, values: valuesOf(piece).map(textOf) }
    before += `‹${/\w+/.exec(textOf(piece))?.[0]}›`
    return [insertion]
  })
}

/** The literal texts and the expressions that `node` joins, or undefined if it is no text. */
function piecesOf(node: Node): (string | Node)[] | undefined {
  const inner = (child: Node) => piecesOf(child) ?? [child]
  if (node.type === 'Literal') return [String(node['value'])]
  if (node.type === 'JSXText') return [String(node['value']).replace(/\s+/g, ' ')]
  if (node.type === 'JSXExpressionContainer') return inner(node['expression'] as Node)
  if (node.type === 'JSXElement') {
    const children = node['children'] as Node[]
    return children.flatMap((child) => (child.type === 'JSXElement' ? ['\n'] : inner(child)))
  }
  if (node.type === 'BinaryExpression' && node['operator'] === '+') {
    return [node['left'] as Node, node['right'] as Node].flatMap(inner)
  }
  if (node.type !== 'TemplateLiteral') return undefined
  const expressions = node['expressions'] as Node[]
  return (node['quasis'] as { value: { raw: string } }[]).flatMap(({ value }, index) => [
    value.raw.replaceAll('\\n', '\n'),
    ...expressions.slice(index, index + 1),
  ])
}

function valuesOf(node: Node): Node[] {
  if (node.type === 'ConditionalExpression') {
    return [node['consequent'] as Node, node['alternate'] as Node].flatMap(valuesOf)
  }
  return piecesOf(node)?.filter(isNode).flatMap(valuesOf) ?? [node]
}

const SEARCH_METHODS =
  /^(includes|startsWith|endsWith|indexOf|lastIndexOf|search|match|matchAll|split|replace|replaceAll)$/

/** Returns the expression that `node` searches for words, or compares with a phrase. */
function searchedIn(node: Node): unknown {
  if (node.type === 'BinaryExpression' && /^[!=]==$/.test(String(node['operator']))) {
    const right = node['right'] as Node
    return right.type === 'Literal' && /\w \w/.test(String(right['value'])) && node['left']
  }
  const callee = node['callee']
  if (node.type !== 'CallExpression' || !isNode(callee) || !isNode(callee['object'])) return
  const method = nameOf(callee['property']) ?? ''
  const [argument] = node['arguments'] as Node[]
  if (argument === undefined) return
  if (SEARCH_METHODS.test(method)) return hasWords(argument) && callee['object']
  const isPatternTest = method === 'test' || method === 'exec'
  const pattern = callee['object']
  return isPatternTest && (pattern.type !== 'Literal' || hasWords(pattern)) && argument
}

/** Reports whether a pattern has words rather than only punctuation. A constant may have them. */
function hasWords(pattern: Node): boolean {
  if (pattern.type === 'Identifier') return /^[A-Z_]+$/.test(nameOf(pattern) ?? '')
  const regex = (pattern['regex'] as { pattern: string } | undefined)?.pattern
  const text =
    regex?.replace(/\\p\{\w+\}|\\./g, ' ') ?? piecesOf(pattern)?.filter((it) => !isNode(it))
  return /[a-z]{2}/i.test(String(text ?? ''))
}

function lastNameOf(node: unknown): string | undefined {
  if (!isNode(node)) return undefined
  if (node.type === 'MemberExpression') {
    return node['computed'] ? undefined : nameOf(node['property'])
  }
  if (node.type === 'CallExpression') {
    const callee = node['callee'] as Node
    return lastNameOf(callee['object'] ?? callee)
  }
  return node.type === 'Identifier' ? nameOf(node) : lastNameOf(node['expression'] ?? node['left'])
}
