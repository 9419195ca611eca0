namespace OrleansGeo.Sql.Running;

/// <summary>Creates the transactions in which statements of SQL run.</summary>
internal static class NewTransactions
{
    /// <summary>Returns a transaction that has read and written nothing.</summary>
    public static TransactionState Begin(GatewayServices core, string database, bool mayAssume) =>
        new(new(core.Host.Self.Id, 0, []), database, new())
        {
            Limits = PlantedBug.Is(LargeWriteRules.SmallTransactions) ? TransactionLimits.OfStatements with { RowsMax = 8 }
                : TransactionLimits.OfStatements,
            MayAssume = mayAssume,
            NamesWriters = true,
        };

    /// <summary>Returns a transaction that has read nothing, and has the tables and the writes of another. It must not commit.</summary>
    public static TransactionState BeginBeside(TransactionState other, bool mayAssume) => new(other.Handle, other.Database, new())
    {
        Limits = TransactionLimits.OfStatements.Beyond(other.Writes),
        MayAssume = mayAssume,
        NamesWriters = true,
        Tables = other.Tables,
        Draft = other.Draft,
        Writes = other.Writes,
        Stamp = other.Stamp,
    };
}
