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
import { firstOf, MultiValue, type Value } from './values.ts'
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
 * Compiles a script's syntax tree into JavaScript closures. Global names that `library` defines are
 * resolved at compile time.
 */
export function compile(body: FunctionBody, library: Table): Code {
  return new FunctionCompiler(library).code(body)
}

class FunctionCompiler {
  readonly #library: Table
  /** Cost of the current block so far, in steps. */
  #steps = 0
  /** Current nesting depth, and the maximum so far, in stack levels. */
  #level = 0
  #levelsMax = 0
  #hasCells = false

  constructor(library: Table) {
    this.#library = library
  }

  code({ parameters, isVariadic, statements, slotCount }: FunctionBody): Code {
    const capturedSlots = parameters.filter(({ isCaptured }) => isCaptured).map(({ slot }) => slot)
    const execute = this.#block(statements)
    return {
      parameterCount: parameters.length,
      capturedSlots,
      isVariadic,
      slotCount,
      execute,
      hasCells: this.#hasCells || capturedSlots.length > 0,
      levels: this.#levelsMax + CALL_LEVELS,
    }
  }

  /** Compiles a block. `extraSteps` is the cost of a loop condition, charged on each iteration. */
  #block(statements: Statements, extraSteps = 0): Execute {
    const outerSteps = this.#steps
    this.#steps = extraSteps
    const nodes = statements.map((statement) =>
      this.#nested(() => this.#statement(statement), STATEMENT_LEVELS),
    )
    const block = blockNode(nodes, this.#steps + 1)
    this.#steps = outerSteps
    return block
  }

  /** Runs `compile` for a node that is nested `levels` deeper, and counts one step for it. */
  #nested<T>(compile: () => T, levels = 1): T {
    this.#steps++
    this.#level += levels
    this.#levelsMax = Math.max(this.#levelsMax, this.#level)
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
      const declares = loop.variables.map((variable) => this.#declaration(variable))
      const site = { line: loop.line, name: '?', isMethod: false }
      return eachNode(declares, values, this.#block(loop.body), site)
    }
    const stepsBefore = this.#steps
    const test = this.#value(loop.test)
    const body = this.#block(loop.body, this.#steps - stepsBefore)
    return loop.kind === 'while' ? whileNode(test, body) : repeatNode(test, body)
  }

  #local({ variables, values }: Statement & { readonly kind: 'local' }): Execute {
    const setters = variables.map((variable) => this.#declaration(variable))
    const setter = onlyElementOf(setters)
    const value = onlyElementOf(values)
    if (setter !== undefined && value !== undefined) return setterNode(setter, this.#value(value))
    const list = this.#list(values)
    return (frame) => {
      const all = list(frame)
      for (let at = 0; at < setters.length; at++) setters[at]?.(frame, all[at])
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
    const target = onlyElementOf(targets)
    const value = onlyElementOf(values)
    if (target !== undefined && value !== undefined) {
      if (target.kind !== 'index') return setterNode(this.#setter(target), this.#value(value))
      this.#steps += ENTRY_STEPS
      const { object, key } = target
      const operandSite = operandSiteOf(line, object)
      return setIndexNode(this.#value(object), this.#value(key), this.#value(value), operandSite)
    }
    const targetNodes = targets.map((expression) => this.#target(expression, line))
    const list = this.#list(values)
    return (frame) => {
      const assigns = targetNodes.map((node) => node(frame))
      const all = list(frame)
      for (let at = assigns.length - 1; at >= 0; at--) assigns[at]?.(all[at])
      return NEXT
    }
  }

  /** Compiles an assignment target. Its table and key are evaluated before any assignment. */
  #target(target: Expression, line: number): (frame: Frame) => (value: Value) => void {
    if (target.kind !== 'index') {
      const set = this.#setter(target)
      return (frame) => (value) => set(frame, value)
    }
    this.#steps += ENTRY_STEPS
    const object = this.#value(target.object)
    const key = this.#value(target.key)
    const operandSite = operandSiteOf(line, target.object)
    return (frame) => {
      const table = object(frame)
      const name = key(frame)
      return (value) => setIndex(frame.run, table, name, value, operandSite)
    }
  }

  #setter(variable: Expression): Setter {
    if (variable.kind === 'local') return localSetter(variable.variable)
    if (variable.kind === 'outer') return outerSetter(variable.upvalueIndex)
    return globalSetter(variable.kind === 'global' ? variable.line : 0)
  }

  #return(values: readonly Expression[]): Execute {
    const [value] = values
    if (value === undefined) return () => RETURN
    if (values.length === 1 && value.kind === 'call' && value.method === undefined) {
      const { callee, args } = value
      this.#steps += CALL_STEPS
      const call = tailCallNode(
        this.#value(callee),
        this.#list(args),
        siteOf(value),
        variableName(callee),
      )
      return (frame) => {
        call(frame)
        return RETURN
      }
    }
    if (values.length > 1) return returnNode(multiValueNode(this.#list(values)))
    return returnNode(this.#allValues(value) ?? this.#value(value))
  }

  #list(values: readonly Expression[]): List {
    const last = values.at(-1)
    const all = last === undefined ? undefined : this.#allValues(last)
    const singles = all === undefined ? values : values.slice(0, -1)
    return listNode(
      singles.map((value) => this.#value(value)),
      all,
    )
  }

  /** Compiles a call or `...` to all of its values. Returns undefined for other expressions. */
  #allValues(expression: Expression): EvaluateAll | undefined {
    if (expression.kind === 'rest') return (frame) => new MultiValue(frame.varargs)
    return expression.kind === 'call'
      ? this.#nested(() => this.#call(expression), LIST_LEVELS)
      : undefined
  }

  #call(call: Call): EvaluateAll {
    this.#steps += CALL_STEPS
    const callee = this.#value(call.callee)
    const args = this.#list(call.args)
    const site = siteOf(call)
    if (call.method === undefined) return callNode(callee, args, site, variableName(call.callee))
    return methodNode(callee, args, site, operandSiteOf(call.line, call.callee))
  }

  #value(expression: Expression): Evaluate {
    const isList = expression.kind === 'call' || expression.kind === 'table'
    return this.#nested(() => this.#expression(expression), isList ? LIST_LEVELS : 1)
  }

  #expression(expression: Expression): Evaluate {
    switch (expression.kind) {
      case 'constant': {
        const { value } = expression
        return () => value
      }
      case 'local':
        return localNode(expression.variable)
      case 'outer':
        return outerNode(expression.upvalueIndex)
      case 'global': {
        const value = this.#library.get(expression.name)
        if (value !== undefined) return () => value
        return expression.name === '_G'
          ? allGlobalsNode(this.#library, expression.line)
          : globalNode(expression.name, expression.line)
      }
      case 'rest':
        return (frame) => frame.varargs[0]
      case 'single':
        return this.#value(expression.inner)
      case 'index':
        return this.#index(expression)
      case 'call': {
        const call = this.#call(expression)
        return (frame) => firstOf(call(frame))
      }
      case 'function': {
        this.#steps += FUNCTION_STEPS + CAPTURE_STEPS * expression.body.captures.length
        const code = new FunctionCompiler(this.#library).code(expression.body)
        return functionNode(code, expression.body.captures)
      }
      case 'table':
        return this.#table(expression)
      case 'unary': {
        const { operator, operand, line } = expression
        return unaryNode(operator, this.#value(operand), operandSiteOf(line, operand))
      }
      case 'binary':
        return this.#binary(expression)
    }
  }

  #index({ object, key, line }: Index): Evaluate {
    const table = this.#value(object)
    const operandSite = operandSiteOf(line, object)
    if (key.kind === 'constant') return fieldNode(table, key.value, operandSite)
    return indexNode(table, this.#value(key), operandSite)
  }

  #binary({ operator, left, right, line }: Binary): Evaluate {
    return binaryNode(
      operator,
      this.#value(left),
      this.#value(right),
      operandSiteOf(line, left, right),
    )
  }

  #table({ items, line }: TableConstructor): Evaluate {
    this.#steps += TABLE_STEPS
    const last = items.at(-1)
    const endsWithListItem = last !== undefined && last.key === undefined
    const all = endsWithListItem ? this.#allValues(last.value) : undefined
    const singles = all === undefined ? items : items.slice(0, -1)
    const nodes = singles.map(({ key, value }) => ({
      key: key && this.#value(key),
      value: this.#value(value),
    }))
    const trailingValues = all === undefined ? undefined : listNode([], all)
    return tableNode(nodes, trailingValues, line)
  }
}

function setterNode(set: Setter, value: Evaluate): Execute {
  return (frame) => {
    set(frame, value(frame))
    return NEXT
  }
}

function returnNode(result: EvaluateAll): Execute {
  return (frame) => {
    frame.result = result(frame)
    return RETURN
  }
}

/** Returns the element of a list that has exactly one, and otherwise undefined. */
function onlyElementOf<T>(list: readonly T[]): T | undefined {
  return list.length === 1 ? list[0] : undefined
}

function multiValueNode(list: List): EvaluateAll {
  return (frame) => new MultiValue(list(frame))
}

/** Returns an expression's name for error messages, or '' if it is not a variable. */
function variableName(expression: Expression): string {
  switch (expression.kind) {
    case 'local':
      return `local '${expression.variable.name}'`
    case 'outer':
      return `upvalue '${expression.name}'`
    case 'global':
      return `global '${expression.name}'`
    case 'single':
      return variableName(expression.inner)
    case 'index': {
      const { key } = expression
      const isNamed = key.kind === 'constant' && typeof key.value === 'string'
      return `field '${isNamed ? key.value : '?'}'`
    }
    default:
      return ''
  }
}

function operandSiteOf(line: number, left: Expression, right = left): OperandSite {
  return { line, left: variableName(left), right: variableName(right) }
}

function siteOf({ callee, method, line }: Call): Site {
  const name = method ?? /'(.*)'/s.exec(variableName(callee))?.[1] ?? '?'
  return { line, name, isMethod: method !== undefined }
}

/** Cost of a call in steps. An operator costs one step. */
const CALL_STEPS = 4
/** Memory cost of creating a function, in steps, without its captured variables. */
const FUNCTION_STEPS = 12
/** Memory cost of each captured variable, in steps. */
const CAPTURE_STEPS = 2
/**
 * Stack levels used by a function call, and by a list of arguments or table items. An operator uses
 * one level.
 */
const CALL_LEVELS = 5
const LIST_LEVELS = 3
/** Stack levels used by a statement and its enclosing block. */
const STATEMENT_LEVELS = 2
