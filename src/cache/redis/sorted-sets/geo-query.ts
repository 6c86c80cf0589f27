import type { Span } from '../../engine.ts'
import { NO_INTEGER, SYNTAX } from '../errors.ts'
import { decodeLatin1, parseDecimal, parseInteger } from '../protocol/number.ts'
import type { Client } from '../server/client.ts'
import type { Area } from './geo-area.ts'
import { NO_UNIT, parsePosition, parseUnitM } from './geo-argument.ts'
import type { Position } from './geo-position.ts'

/** The options of a geo search, collected in whatever order the request gives them. */
export type Query = {
  /** The center: a position, or the name of a member. */
  center?: Position | Span
  size?: Omit<Area, 'center'>
  /** Length in meters of the unit that the reply uses for distances. */
  unitM: number
  order?: 'asc' | 'desc'
  count?: number
  /** Whether any `count` matches will do, instead of the nearest matches. */
  isAny?: boolean
  hasDistance?: boolean
  hasCell?: boolean
  hasPosition?: boolean
  /** The key under which the result is stored. */
  target?: Span
  storesDistance?: boolean
}

/** Parses a radius and its unit from argument `at` on into `query`. Returns an error, if any. */
export function readRadius(client: Client, query: Query, at: number): string | undefined {
  const radius = parseDecimal(client.arg(at))
  const unitM = parseUnitM(client.arg(at + 1))
  if (radius === undefined) return 'ERR need numeric radius'
  if (radius < 0) return 'ERR radius cannot be negative'
  if (unitM === undefined) return NO_UNIT
  const radiusM = radius * unitM
  query.size = { halfWidthM: radiusM, halfHeightM: radiusM, isCircle: true }
  query.unitM = unitM
  return undefined
}

/** Parses a width, a height and their unit into `query`. Returns an error, if any. */
function readBox(client: Client, query: Query, at: number): string | undefined {
  const width = parseDecimal(client.arg(at))
  const height = parseDecimal(client.arg(at + 1))
  const unitM = parseUnitM(client.arg(at + 2))
  if (width === undefined) return 'ERR need numeric width'
  if (height === undefined) return 'ERR need numeric height'
  if (width < 0 || height < 0) return 'ERR height or width cannot be negative'
  if (unitM === undefined) return NO_UNIT
  // An area is measured from its center, so halve a box's width and height.
  const scale = unitM / 2
  query.size = { halfWidthM: width * scale, halfHeightM: height * scale, isCircle: false }
  query.unitM = unitM
  return undefined
}

type Option = {
  /** Number of arguments that the option takes. */
  readonly argCount: number
  /** Parses the option's arguments into `query`. Returns an error, if any. */
  parse(query: Query, client: Client, at: number): string | undefined
}

export type Options = Readonly<Record<string, Option>>

/** Parses the options from argument `first` on into `query`. Returns an error, if any. */
export function readOptions(
  client: Client,
  query: Query,
  first: number,
  options: Options,
): string | undefined {
  for (let at = first; at < client.count; at++) {
    const name = decodeLatin1(client.arg(at)).toLowerCase()
    const option = Object.hasOwn(options, name) ? options[name] : undefined
    if (option === undefined || at + option.argCount >= client.count) return SYNTAX
    const error = option.parse(query, client, at + 1)
    if (error !== undefined) return error
    at += option.argCount
  }
  const isAnyWithoutCount = query.isAny && query.count === undefined
  return isAnyWithoutCount ? 'ERR the ANY argument requires COUNT argument' : undefined
}

/** Returns an option without arguments that sets the given query fields. */
function flagOption(fields: Partial<Query>): Option {
  return {
    argCount: 0,
    parse: (query) => {
      Object.assign(query, fields)
      return undefined
    },
  }
}

function storeOption({ storesDistance }: { readonly storesDistance: boolean }): Option {
  return {
    argCount: 1,
    parse: (query, client, at) => {
      Object.assign(query, { target: client.arg(at), storesDistance })
      return undefined
    },
  }
}

function shapeOption(argCount: number, readSize: typeof readRadius): Option {
  return {
    argCount,
    parse: (query, client, at) => (query.size === undefined ? readSize(client, query, at) : SYNTAX),
  }
}

/** The options that all search commands accept. */
export const OPTIONS: Options = {
  asc: flagOption({ order: 'asc' }),
  desc: flagOption({ order: 'desc' }),
  any: flagOption({ isAny: true }),
  withdist: flagOption({ hasDistance: true }),
  withhash: flagOption({ hasCell: true }),
  withcoord: flagOption({ hasPosition: true }),
  count: {
    argCount: 1,
    parse: (query, client, at) => {
      const count = parseInteger(client.arg(at))
      if (count === undefined) return NO_INTEGER
      if (count < 1) return 'ERR COUNT must be > 0'
      query.count = Number(count)
      return undefined
    },
  },
}

export const STORING_OPTIONS: Options = {
  ...OPTIONS,
  store: storeOption({ storesDistance: false }),
  storedist: storeOption({ storesDistance: true }),
}

/** The options of GEOSEARCH, which include the center and the shape. */
export const AREA_OPTIONS: Options = {
  ...OPTIONS,
  byradius: shapeOption(2, readRadius),
  bybox: shapeOption(3, readBox),
  frommember: {
    argCount: 1,
    parse: (query, client, at) => {
      if (query.center !== undefined) return SYNTAX
      query.center = client.arg(at)
      return undefined
    },
  },
  fromlonlat: {
    argCount: 2,
    parse: (query, client, at) => {
      if (query.center !== undefined) return SYNTAX
      const position = parsePosition(client.arg(at), client.arg(at + 1))
      if (typeof position === 'string') return position
      query.center = position
      return undefined
    },
  },
}

export const STORING_AREA_OPTIONS: Options = {
  ...AREA_OPTIONS,
  storedist: flagOption({ storesDistance: true }),
}
