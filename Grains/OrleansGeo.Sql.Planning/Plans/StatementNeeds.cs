namespace OrleansGeo.Sql.Planning.Plans;

/// <summary>The session state that a statement requires, in addition to its settings. Nodes send these numbers, so keep them.</summary>
[Flags]
internal enum StatementNeeds
{
    None = 0,

    /// <summary>The values for currval and lastval.</summary>
    CurrentValues = 1,

    /// <summary>It calls set_config, so the session must apply the change before it sends the next statement.</summary>
    ChangesSettings = 2,

    /// <summary>The advisory locks that the session holds.</summary>
    ReleasesLocks = 4,

    /// <summary>The right to add advisory locks to the session.</summary>
    TakesLocks = 8,

    AdvisoryLocks = ReleasesLocks | TakesLocks,

    /// <summary>An open transaction, and the time that DDL may take.</summary>
    ChangesSchema = 16,

    /// <summary>A schema for temporary tables.</summary>
    TemporarySchema = 32,

    /// <summary>The timestamp for pg_export_snapshot. The transaction provides it.</summary>
    ExportedSnapshot = 64,

    /// <summary>A transaction in which its code can read and write tables, and a caller that treats it as a write.</summary>
    Transaction = 128,

    /// <summary>The open cursors of the session, and the values to which RESET returns.</summary>
    SessionFacts = 256,
}

/// <summary>Finds the <see cref="StatementNeeds"/> of a bound statement, including those of its views and inlined functions.</summary>
internal static class PlanNeeds
{
    public const string Cursors = "pg_cursors";

    public static StatementNeeds Of(IEnumerable<PlanNode> nodes) =>
        nodes.Aggregate(StatementNeeds.None, static (all, node) => node.Expressions().Aggregate(
            node is SystemScanNode { Table.Name: Cursors } ? all | StatementNeeds.SessionFacts : all,
            static (needs, one) => needs | OfTree(one)));

    private static StatementNeeds OfTree(Expression tree)
    {
        var needs = OfNode(tree);
        foreach (var child in tree.Children)
            needs |= OfTree(child);
        return needs;
    }

    private static StatementNeeds OfNode(Expression node) => node switch
    {
        GatewayCall { Function: AdvisoryFunction locking } => locking.Unlocks ? StatementNeeds.ReleasesLocks : StatementNeeds.TakesLocks,
        GatewayCall { Function.Name: GatewayFunction.SetConfig } => StatementNeeds.ChangesSettings,
        SequenceCall { Field: SequenceField.Currval or SequenceField.Lastval } => StatementNeeds.CurrentValues,
        Call { Function.Name: SessionFunctions.ExportSnapshot } => StatementNeeds.ExportedSnapshot,
        _ => StatementNeeds.None,
    };
}
