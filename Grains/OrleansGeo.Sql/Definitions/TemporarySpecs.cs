using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql.Definitions;

/// <summary>The rules for the definitions of temporary tables and sequences. Pure.</summary>
internal static class TemporarySpecs
{
    /// <summary>Returns a new table with its ON COMMIT. A temporary one without a locality gets the region of its connection.</summary>
    /// <exception cref="SqlException">A clause does not fit the kind of the table.</exception>
    public static TableSpec Of(TableSpec table, CreateTableStatement create, DefinitionCatalog catalog, EvaluationContext context)
    {
        if (!TemporaryNames.IsTable(table.Name))
        {
            if (create.OnCommit is not null)
            {
                throw new SqlException(SqlStates.InvalidTableDefinition, "ON COMMIT can only be used on temporary tables", create.Offset);
            }

            return table;
        }

        if (create.Locality is { Form: not LocalityForm.Regional }
            || create.Parameters.Any(static one => one.Name.Text is StorageParameter.ExpireAfter or StorageParameter.ExpireColumn))
        {
            throw SqlException.Unsupported("a temporary table that is global, regional by row, or has an expiry", create.Offset);
        }

        return (create.Locality is null ? NearConnection(table, catalog, context) : table) with
        {
            IsEmptiedAtCommit = create.OnCommit == CommitAction.DeleteRows,
            IsDroppedAtCommit = create.OnCommit == CommitAction.Drop,
        };
    }

    /// <summary>Gives a temporary table the region of its connection, if the database has that, so that plans count it as near.</summary>
    public static TableSpec NearConnection(TableSpec table, DefinitionCatalog catalog, EvaluationContext context) =>
        TemporaryNames.IsTable(table.Name) && catalog.Database.Regions.Contains(context.GatewayRegion)
            ? table with { Locality = new TableLocality.Regional(context.GatewayRegion) }
            : table;

    /// <summary>Throws if a foreign key could lose its parents by the end of a connection or of a transaction.</summary>
    public static void CheckReference(TableSpec child, TableSpec parent, int offset)
    {
        var kind = TemporaryNames.IsTable(child.Name) ? "temporary" : "permanent";
        if (TemporaryNames.IsTable(child.Name) != TemporaryNames.IsTable(parent.Name))
        {
            throw new SqlException(
                SqlStates.InvalidTableDefinition, $"constraints on {kind} tables may reference only {kind} tables", offset);
        }

        if (parent.IsEmptiedAtCommit && !child.IsEmptiedAtCommit)
        {
            throw SqlException.Unsupported("a foreign key to a table with ON COMMIT DELETE ROWS from a table without it", offset);
        }
    }

    /// <summary>Throws if a connection can have no further temporary table or sequence.</summary>
    public static void CheckRoom(SystemView view, string database, string schema, int offset)
    {
        const int Limit = TemporaryTables.OfConnectionMax;
        if (TemporaryTables.In(view, database, schema).Count() >= Limit)
        {
            throw new SqlException(
                SqlStates.LimitExceeded, $"a connection can have {Limit} temporary tables and sequences; drop some", offset);
        }
    }
}
