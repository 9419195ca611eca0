-- The cluster files: the id of each cluster and its first nodes. They can be read here while the cluster's own store is down. There is one
-- row per cluster, the same in each of its membership databases. Requires PostgreSQL 13 or newer. Running this script again changes
-- nothing. geo-silo init creates the rows, and they never change. The document contains the cluster's secret: only the role of the silos
-- may read the table, and it needs SELECT on it.

CREATE TABLE IF NOT EXISTS geo_control
(
    cluster_id  text        NOT NULL PRIMARY KEY,
    document    text        NOT NULL,
    written_at  timestamptz NOT NULL DEFAULT now()
);

COMMENT ON TABLE geo_control IS
    'Cluster files of OrleansGeo clusters. Written by geo-silo init; see docs/membership.md.';

-- The seeds that have never started. Only these may begin the cluster with an empty disk; any other empty disk joins as a new node.
-- geo-silo init creates the rows together with the cluster file, and each seed deletes its own. The role of the silos needs SELECT and
-- DELETE on this table.

CREATE TABLE IF NOT EXISTS geo_first_starts
(
    cluster_id  text NOT NULL,
    seed        text NOT NULL,
    PRIMARY KEY (cluster_id, seed)
);
