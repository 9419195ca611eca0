namespace OrleansGeo.Tests.Sql.Store;

/// <summary>Gives tables that are in use a parent for each value of one column. A trigger adds the parents of later values.</summary>
internal sealed class TenantParents(SimulatedStore store, Prng random)
{
    private readonly List<string> _parents = [];

    public void Follow(string table, string column)
    {
        var parent = $"parents_of_{table}";
        _parents.Add(parent);
        store.Prepare($"""
            CREATE TABLE {parent} AS SELECT DISTINCT {column} AS k FROM {table} WHERE {column} IS NOT NULL;
            ALTER TABLE {parent} ADD PRIMARY KEY (k);
            ALTER TABLE {parent} SET LOCALITY REGIONAL BY ROW;
            CREATE FUNCTION add_{parent}() RETURNS trigger LANGUAGE plpgsql AS '
                BEGIN INSERT INTO {parent} SELECT NEW.{column} WHERE NEW.{column} IS NOT NULL ON CONFLICT DO NOTHING; RETURN NEW; END';
            CREATE TRIGGER add_parent BEFORE INSERT OR UPDATE ON {table} FOR EACH ROW EXECUTE FUNCTION add_{parent}()
            """);
        Move(parent);
        store.Prepare($"ALTER TABLE {table} SET LOCALITY REGIONAL BY ROW FOLLOWS {parent} ({column})");
    }

    /// <summary>Gives each parent any region.</summary>
    public void MoveAll() => _parents.ForEach(Move);

    private void Move(string parent) => store.Prepare($"""
        UPDATE {parent} SET region = (ARRAY['us-east1', 'us-west1', 'europe-west1'])[1 + ascii(md5(k::text || {random.Below(100)})) % 3]
        """);
}
