import { callNode, type List, listNode, methodNode, tailCallNode } from './call-nodes.ts'
import {
  BREAK,
  type Code,
  type Evaluate,
  type EvaluateAll,
  type Execute,
  type Frame,
  NEXT,
  RETURN,
} from './closure.ts'
import { binaryNode, unaryNode } from './operator-nodes.ts'
import { type OperandSite, setIndex } from './operators.ts'
import { ENTRY_STEPS, type Site, TABLE_STEPS } from './run.ts'
import {
  blockNode,
  type Clause,
  eachNode,
  forNode,
  ifNode,
  repeatNode,
  whileNode,
} from './statement-nodes.ts'
import type {
  Binary,
  Call,
  Expression,
  FunctionBody,
  Index,
  Loop,
  Statement,
  Statements,
  TableConstructor,
  Variable,
} from './syntax.ts'
import type { Table } from './table.ts'
import { fieldNode, indexNode, setIndexNode, tableNode } from './table-nodes.ts'
import { firstOf, Several, type Value } from './values.ts'
import {
  allGlobalsNode,
  declaration,
  functionNode,
  globalNode,
  globalSetter,
  localNode,
  localSetter,
  outerNode,
  outerSetter,
  type Setter,
} from './variable-nodes.ts'

/**
 * Makes of a script's tree functions that run it. What `library` has under a name, the name stands
 * for.
 */
export function compile(body: FunctionBody, library: Table): Code {
  return new FunctionCompiler(library).code(body)
}

class FunctionCompiler {
  readonly #library: Table
  /** The number of the expressions and statements since the block began. */
  #steps = 0
  /** How deeply this place nests, and how deeply any has. */
  #level = 0
  #levels = 0
  #hasCells = false

  constructor(library: Table) {
    this.#library = library
  }

  code({ parameters, isVariadic, statements, slotCount }: FunctionBody): Code {
    const captured = parameters.filter((it) => it.isCaptured).map(({ slot }) => slot)
    const execute = this.#block(statements)
    return {
      parameterCount: parameters.length,
      captured,
      isVariadic,
      slotCount,
      execute,
      hasCells: this.#hasCells || captured.length > 0,
      levels: this.#levels + CALL_LEVELS,
    }
  }

  /** `also` are the steps of a loop's test, which each round pays for. */
  #block(statements: Statements, also = 0): Execute {
    const outer = this.#steps
    this.#steps = also
    const nodes = statements.map((it) => this.#nested(() => this.#statement(it), 2))
    const block = blockNode(nodes, this.#steps + 1)
    this.#steps = outer
    return block
  }

  /** What is inside runs so many levels deeper. */
  #nested<T>(compile: () => T, levels = 1): T {
    this.#steps++
    this.#level += levels
    this.#levels = Math.max(this.#levels, this.#level)
    const node = compile()
    this.#level -= levels
    return node
  }

  #declaration(variable: Variable): Setter {
    this.#hasCells ||= variable.isCaptured
    return declaration(variable)
  }

  #statement(statement: Statement): Execute {
    switch (statement.kind) {
      case 'local':
        return this.#local(statement)
      case 'local function':
        return this.#localFunction(statement)
      case 'assign':
        return this.#assignment(statement)
      case 'call': {
        const call = this.#call(statement.call)
        return (frame) => {
          call(frame)
          return NEXT
        }
      }
      case 'if': {
        const clauses = statement.clauses.map(
          ({ test, body }): Clause => ({ test: this.#value(test), body: this.#block(body) }),
        )
        return ifNode(clauses, this.#block(statement.otherwise))
      }
      case 'do':
        return this.#block(statement.body)
      case 'return':
        return this.#return(statement.values)
      case 'break':
        return () => BREAK
      default:
        return this.#loop(statement)
    }
  }

  #loop(loop: Loop): Execute {
    if (loop.kind === 'for') {
      const range = this.#list(loop.range)
      return forNode(this.#declaration(loop.variable), range, this.#block(loop.body), loop.line)
    }
    if (loop.kind === 'each') {
      const values = this.#list(loop.values)
      const declares = loop.variables.map((it) => this.#declaration(it))
      const site = { line: loop.line, name: '?', isMethod: false }
      return eachNode(declares, values, this.#block(loop.body), site)
    }
    const before = this.#steps
    const test = this.#value(loop.test)
    const body = this.#block(loop.body, this.#steps - before)
    return loop.kind === 'while' ? whileNode(test, body) : repeatNode(test, body)
  }

  #local({ variables, values }: Statement & { readonly kind: 'local' }): Execute {
    const [value] = values
    const [declare, ...others] = variables.map((it) => this.#declaration(it))
    if (declare && others.length === 0 && value && values.length === 1) {
      return setterNode(declare, this.#value(value))
    }
    const list = this.#list(values)
    return (frame) => {
      const all = list(frame)
      declare?.(frame, all[0])
      for (let at = 0; at < others.length; at++) others[at]?.(frame, all[at + 1])
      return NEXT
    }
  }

  #localFunction({ variable, value }: Statement & { readonly kind: 'local function' }): Execute {
    const declare = this.#declaration(variable)
    const assign = setterNode(localSetter(variable), this.#value(value))
    return (frame) => {
      declare(frame, undefined)
      return assign(frame)
    }
  }

  #assignment({ targets, values, line }: Statement & { readonly kind: 'assign' }): Execute {
    const [target] = targets
    const [value] = values
    if (targets.length === 1 && values.length === 1 && target && value) {
      if (target.kind !== 'index') return setterNode(this.#setter(target), this.#value(value))
      this.#steps += ENTRY_STEPS
      const { of, key } = target
      const place = placeOf(line, of)
      return setIndexNode(this.#value(of), this.#value(key), this.#value(value), place)
    }
    const prepared = targets.map((it) => this.#target(it, line))
    const list = this.#list(values)
    return (frame) => {
      const assigns = prepared.map((prepare) => prepare(frame))
      const all = list(frame)
      for (let at = assigns.length - 1; at >= 0; at--) assigns[at]?.(all[at])
      return NEXT
    }
  }

  /** Finds out which entry is meant before any value is assigned. */
  #target(target: Expression, line: number): (frame: Frame) => (value: Value) => void {
    if (target.kind !== 'index') {
      const set = this.#setter(target)
      return (frame) => (value) => set(frame, value)
    }
    this.#steps += ENTRY_STEPS
    const of = this.#value(target.of)
    const key = this.#value(target.key)
    const place = placeOf(line, target.of)
    return (frame) => {
      const table = of(frame)
      const name = key(frame)
      return (value) => setIndex(frame.run, table, name, value, place)
    }
  }

  #setter(variable: Expression): Setter {
    if (variable.kind === 'local') return localSetter(variable.variable)
    if (variable.kind === 'outer') return outerSetter(variable.place)
    return globalSetter(variable.kind === 'global' ? variable.line : 0)
  }

  #return(values: readonly Expression[]): Execute {
    const [value] = values
    if (value === undefined) return () => RETURN
    if (values.length === 1 && value.kind === 'call' && value.method === undefined) {
      const { of, args } = value
      this.#steps += CALL_STEPS
      const call = tailCallNode(this.#value(of), this.#list(args), siteOf(value), variableName(of))
      return (frame) => {
        call(frame)
        return RETURN
      }
    }
    const all = values.length === 1 ? this.#all(value) : undefined
    const node = all ?? (values.length === 1 ? this.#value(value) : severalNode(this.#list(values)))
    return (frame) => {
      frame.result = node(frame)
      return RETURN
    }
  }

  #list(values: readonly Expression[]): List {
    const last = values.at(-1)
    const all = last === undefined ? undefined : this.#all(last)
    const singles = all === undefined ? values : values.slice(0, -1)
    return listNode(
      singles.map((value) => this.#value(value)),
      all,
    )
  }

  /** Undefined for what has exactly one value. */
  #all(expression: Expression): EvaluateAll | undefined {
    if (expression.kind === 'rest') return (frame) => new Several(frame.rest)
    return expression.kind === 'call'
      ? this.#nested(() => this.#call(expression), LIST_LEVELS)
      : undefined
  }

  #call(call: Call): EvaluateAll {
    this.#steps += CALL_STEPS
    const of = this.#value(call.of)
    const args = this.#list(call.args)
    const site = siteOf(call)
    if (call.method === undefined) return callNode(of, args, site, variableName(call.of))
    return methodNode(of, args, site, placeOf(call.line, call.of))
  }

  #value(expression: Expression): Evaluate {
    const isList = expression.kind === 'call' || expression.kind === 'table'
    return this.#nested(() => this.#anyValue(expression), isList ? LIST_LEVELS : 1)
  }

  #anyValue(expression: Expression): Evaluate {
    switch (expression.kind) {
      case 'constant': {
        const { value } = expression
        return () => value
      }
      case 'local':
        return localNode(expression.variable)
      case 'outer':
        return outerNode(expression.place)
      case 'global': {
        const value = this.#library.get(expression.name)
        if (value !== undefined) return () => value
        return expression.name === '_G'
          ? allGlobalsNode(this.#library, expression.line)
          : globalNode(expression.name, expression.line)
      }
      case 'rest':
        return (frame) => frame.rest[0]
      case 'single':
        return this.#value(expression.of)
      case 'index':
        return this.#index(expression)
      case 'call': {
        const call = this.#call(expression)
        return (frame) => firstOf(call(frame))
      }
      case 'function': {
        this.#steps += FUNCTION_STEPS + 2 * expression.body.captures.length
        const code = new FunctionCompiler(this.#library).code(expression.body)
        return functionNode(code, expression.body.captures)
      }
      case 'table':
        return this.#table(expression)
      case 'unary': {
        const { sign, of, line } = expression
        return unaryNode(sign, this.#value(of), placeOf(line, of))
      }
      case 'binary':
        return this.#binary(expression)
    }
  }

  #index({ of, key, line }: Index): Evaluate {
    const table = this.#value(of)
    const place = placeOf(line, of)
    if (key.kind === 'constant') return fieldNode(table, key.value, place)
    return indexNode(table, this.#value(key), place)
  }

  #binary({ sign, left, right, line }: Binary): Evaluate {
    return binaryNode(sign, this.#value(left), this.#value(right), placeOf(line, left, right))
  }

  #table({ items, line }: TableConstructor): Evaluate {
    this.#steps += TABLE_STEPS
    const last = items.at(-1)
    const all = last === undefined || last.key !== undefined ? undefined : this.#all(last.value)
    const singles = all === undefined ? items : items.slice(0, -1)
    const nodes = singles.map(({ key, value }) => ({
      key: key && this.#value(key),
      value: this.#value(value),
    }))
    return tableNode(nodes, all && listNode([], all), line)
  }
}

function setterNode(set: Setter, value: Evaluate): Execute {
  return (frame) => {
    set(frame, value(frame))
    return NEXT
  }
}

function severalNode(list: List): EvaluateAll {
  return (frame) => new Several(list(frame))
}

/** What faults call an expression: nothing if it is no variable. */
function variableName(expression: Expression): string {
  switch (expression.kind) {
    case 'local':
      return `local '${expression.variable.name}'`
    case 'outer':
      return `upvalue '${expression.name}'`
    case 'global':
      return `global '${expression.name}'`
    case 'single':
      return variableName(expression.of)
    case 'index': {
      const { key } = expression
      return `field '${key.kind === 'constant' && typeof key.value === 'string' ? key.value : '?'}'`
    }
    default:
      return ''
  }
}

function placeOf(line: number, left: Expression, right = left): OperandSite {
  return { line, left: variableName(left), right: variableName(right) }
}

function siteOf({ of, method, line }: Call): Site {
  const name = method ?? /'(.*)'/s.exec(variableName(of))?.[1] ?? '?'
  return { line, name, isMethod: method !== undefined }
}

/** What calls take, compared with a sign. */
const CALL_STEPS = 4
/** What a new function takes of the memory, without its variables. */
const FUNCTION_STEPS = 12
/** What calls and tables take of the stack, compared with a sign. */
const CALL_LEVELS = 5
const LIST_LEVELS = 3
