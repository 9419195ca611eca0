// The arguments of each program are a port and an empty database.
export const url = `postgres://postgres@127.0.0.1:${process.argv[2]}/${process.argv[3]}`;
