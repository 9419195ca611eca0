-- PostgreSQL needs these for the functions that OrleansGeo always has.
CREATE EXTENSION pgcrypto;
CREATE EXTENSION "uuid-ossp";
