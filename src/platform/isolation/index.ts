export { isSliceUser, UID_MAX, UID_MIN, type User } from './users.ts'
