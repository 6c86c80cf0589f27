export type { MemberCheck, NodeCheck, RecordKey, Unreadable, Verifier } from './verifier.ts'
