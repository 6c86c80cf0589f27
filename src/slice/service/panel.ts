/**
 * The `[[panels]]` of a descriptor, which define how the console shows the responses of a service's
 * admin methods. Panels are declarative, so no service code runs in an administrator's browser.
 */

import * as z from 'zod/mini'
import type { AdminMethodInfo } from '../admin-method.ts'

const Text = z.string().check(z.minLength(1))

const FieldPath = z
  .string()
  .check(z.regex(/^\w+(?:\.\w+)*$/, 'must be a field such as "memory.usedBytes"'))

/** A single value, or a table column. */
const PanelField = z.strictObject({
  /** The heading. */
  label: Text,
  /** The response field, with dots for nested fields. */
  field: FieldPath,
  /** `text`, `code`, `number`, `bytes`, `duration` in ms, `time`, or `percent` from 0 to 1. */
  format: z.optional(z.enum(['text', 'code', 'number', 'bytes', 'duration', 'time', 'percent'])),
})
export type PanelField = z.output<typeof PanelField>

/** The keys that define how a response is displayed. */
const view = {
  /** Single values from the response. */
  figures: z.optional(z.array(PanelField)),
  /** The response field that contains the table's rows. */
  rows: z.optional(FieldPath),
  /** The fields of each row to show as columns. */
  columns: z.optional(z.array(PanelField)),
  /** The text to show when the table has no rows. */
  empty: z.optional(Text),
  /**
   * A field that lists the sources, such as nodes, that did not respond and are missing from the
   * results.
   */
  missing: z.optional(FieldPath),
}

const PanelAction = z.strictObject({
  /** The text on the button. */
  label: Text,
  /** The admin method that the button calls. */
  method: Text,
  /**
   * Input for the method. `{field}` in a string is replaced with that field of the row. A form
   * prompts for the remaining input.
   */
  input: z.optional(z.record(z.string(), z.union([z.string(), z.number(), z.boolean()]))),
  /** The confirmation prompt before a destructive action. */
  confirm: z.optional(Text),
  ...view,
})
export type PanelAction = z.output<typeof PanelAction>

export const Panel = z.strictObject({
  /** The heading of the section. */
  title: Text,
  /** The text below the heading. */
  description: z.optional(Text),
  /** A read-only method that needs no input. */
  method: Text,
  ...view,
  /** Buttons above the table. */
  actions: z.optional(z.array(PanelAction)),
  /** Buttons in each row. */
  rowActions: z.optional(z.array(PanelAction)),
})
export type Panel = z.output<typeof Panel>

export type PanelView = Pick<Panel, keyof typeof view>

type Fault = readonly [path: readonly string[], rule: string]

/** Validates panels against the admin methods that they reference. */
export function validatePanels(
  panels: readonly Panel[],
  methods: readonly AdminMethodInfo[],
): readonly Fault[] {
  return panels.flatMap((panel, index) => {
    const path = ['panels', `${index}`]
    const validateActions = (key: string, actions: readonly PanelAction[] = []) =>
      actions.flatMap((action, actionIndex) =>
        validateAction([...path, key, `${actionIndex}`], action, methods),
      )
    return [
      ...validatePanel(path, panel, methods),
      ...validateView(path, panel),
      ...validateActions('actions', panel.actions),
      ...validateActions('row_actions', panel.rowActions),
    ]
  })
}

function validatePanel(
  path: readonly string[],
  { method, figures, rows, rowActions }: Panel,
  methods: readonly AdminMethodInfo[],
): readonly Fault[] {
  const usable = methods.filter(({ readOnly, input: { required } }) => {
    const needsInput = Array.isArray(required) && required.length > 0
    return readOnly && !needsInput
  })
  if (!usable.some(({ name }) => name === method)) {
    const rule = `must be a read-only admin method that needs no input; ${describeChoices(usable)}`
    return [[[...path, 'method'], rule]]
  }
  if (rows === undefined && figures === undefined) return [[path, 'needs figures or rows']]
  if (rows === undefined && rowActions !== undefined) {
    return [[[...path, 'row_actions'], 'needs rows']]
  }
  return []
}

function validateAction(
  path: readonly string[],
  action: PanelAction,
  methods: readonly AdminMethodInfo[],
): readonly Fault[] {
  const method = methods.find(({ name }) => name === action.method)
  if (method === undefined) {
    return [
      [
        [...path, 'method'],
        `must be one of the service's admin methods; ${describeChoices(methods)}`,
      ],
    ]
  }
  const { properties } = method.input
  const unknown = findUnknownKeys(action.input ?? {}, properties)
  return [
    ...unknown.map(
      (name): Fault => [[...path, 'input', name], `is not an input of ${method.name}`],
    ),
    ...validateView(path, action),
  ]
}

/** Returns the keys of `input` that are not among the `properties` of a JSON Schema. */
function findUnknownKeys(input: object, properties: unknown): readonly string[] {
  // Some schema libraries do not describe their fields. All input is accepted in that case.
  if (properties === undefined || properties === null) return []
  const validKeys = Object.keys(properties)
  return Object.keys(input).filter((key) => !validKeys.includes(key))
}

function validateView(path: readonly string[], { rows, columns }: PanelView): readonly Fault[] {
  if ((rows === undefined) === (columns === undefined)) return []
  return [[path, 'needs both rows and columns, or neither']]
}

function describeChoices(methods: readonly AdminMethodInfo[]): string {
  const names = methods.map(({ name }) => name).join(', ')
  return names === '' ? 'it has none' : `available: ${names}`
}
