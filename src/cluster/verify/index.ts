export type { MemberCheck, RecordKey, Unreadable, Verifier } from './verifier.ts'
