import { expect, test } from 'vitest'
import { parseDescriptor } from '../../../src/slice/service/index.ts'

const METHODS = `
[[admin]]
name = "list"
description = ""
right = "administer"
read_only = true
input = {}
output = {}
[[admin]]
name = "purge"
description = ""
right = "administer"
input = { properties = { queue = {} }, required = ["queue"] }
output = {}`

const TABLE = 'rows = "queues"\ncolumns = [{ label = "Queue", field = "name" }]'

const parse = (panel: string) =>
  parseDescriptor(Buffer.from(`[[panels]]\ntitle = "Queues"\n${panel}\n${METHODS}`))

test('a panel keeps its table and its actions', () => {
  const action = '{ label = "Purge", method = "purge", input = { queue = "{name}" } }'
  expect(parse(`method = "list"\n${TABLE}\nrow_actions = [${action}]`).value.panels).toEqual([
    {
      title: 'Queues',
      method: 'list',
      rows: 'queues',
      columns: [{ label: 'Queue', field: 'name' }],
      rowActions: [{ label: 'Purge', method: 'purge', input: { queue: '{name}' } }],
    },
  ])
})

test.each([
  [`method = "purge"\n${TABLE}`, 'read-only admin method that needs no input; available: list'],
  ['method = "list"', 'panels.0: needs figures or rows'],
  ['method = "list"\nrows = "queues"', 'needs both rows and columns'],
  ['method = "list"\nfigures = []\nrow_actions = []', 'row_actions: needs rows'],
  [
    `method = "list"\n${TABLE}\nactions = [{ label = "Drop", method = "drop" }]`,
    "actions.0.method: must be one of the service's admin methods; available: list, purge",
  ],
  [
    `method = "list"\n${TABLE}\nactions = [{ label = "P", method = "purge", input = { q = 1 } }]`,
    'input.q: is not an input of purge',
  ],
  ['method = "list"\nfigures = [{ label = "A", field = "a", format = "html" }]', 'not "html"'],
])('a wrong panel is refused with its cause: %j', (panel, cause) => {
  expect(parse(panel).error.detail).toContain(cause)
})
