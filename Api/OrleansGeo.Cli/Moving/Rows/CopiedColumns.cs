using Npgsql;
using OrleansGeo.Cli.Moving.Source;
using OrleansGeo.Cli.Moving.Target;

namespace OrleansGeo.Cli.Moving.Rows;

/// <summary>
/// The columns of the copy of a table. For a table that will follow a parent, the source computes the region of each row's tenant too. So
/// the copy stores the row there, and only rows that change later are left for <see cref="SchemaStage.Gathering"/>, which is far slower.
/// If the source computes a wrong region, the gathering moves that row too.
/// </summary>
/// <param name="Selected">What the source selects: the stored columns, and then any region.</param>
/// <param name="Target">The table and the same columns, as <c>COPY FROM</c> names them.</param>
internal sealed record CopiedColumns(string Selected, string Target)
{
    /// <summary>Returns the columns of a table. Neither connection may be in a transaction.</summary>
    public static async Task<CopiedColumns> ChooseAsync(
        SourceTable table, MovePlan plan, LocalityFile localities, DatabaseConnection source, DatabaseConnection target)
    {
        var stored = new CopiedColumns(SqlText.Names(table.Stored), table.CopyTarget);
        if (localities.Of(table) is not { Parent: not null, HasRule: false } line
            || localities.AncestorsOf(line).ToList() is not [.., { HasRule: true } root] ancestors)
        {
            return stored;
        }

        // Each subquery finds the parent of the row around it. The rule is innermost, so its names mean the columns of the tenant.
        var (children, found) = (ancestors.Prepend(line).ToList(), $"({root.Locality[LocalityLine.ByRule.Length..]})::text");
        for (var depth = ancestors.Count; depth > 0; depth--)
        {
            var parent = plan.Tables.First(one => one.Name == ancestors[depth - 1].Table);
            var child = depth == 1 ? table.Sql : $"parent{depth - 1}";
            var columns = SqlWord.Split(children[depth - 1].Columns).Where(static word => word.Text != ",");
            found = $"(SELECT {found} FROM ONLY {parent.Sql} parent{depth} WHERE ({await ReadKeyAsync(parent, source)}) "
                + $"= ({string.Join(", ", columns.Select(column => $"{child}.{column.Text}"))}))";
        }

        // A row without a parent, or whose tenant names no region, goes to the primary region.
        var regions = (await target.QueryAsync("SHOW REGIONS FROM DATABASE")).OrderByDescending(static row => row[2] == "t")
            .Select(static row => SqlText.Literal(row[1]!)).ToList();
        var region = $"CASE {found} {string.Concat(regions.Select(static name => $"WHEN {name} THEN {name} "))}ELSE {regions[0]} END";
        var hidden = table.Columns.Any(static column => column.Name == "region") ? "crdb_region" : "region";
        var canCompute = await CanComputeAsync(region, table, source);
        return canCompute ? new($"{stored.Selected}, {region} AS {hidden}", $"{table.Sql} ({stored.Selected}, {hidden})") : stored;
    }

    private static Task<string?> ReadKeyAsync(SourceTable table, DatabaseConnection source) => source.ValueAsync($"""
        SELECT string_agg(quote_ident(attname), ', ' ORDER BY array_position(conkey, attnum))
        FROM pg_constraint JOIN pg_attribute ON attrelid = conrelid AND attnum = ANY (conkey)
        WHERE conrelid = {SqlText.Literal(table.Sql)}::regclass AND contype = 'p'
        """);

    // The rule is written for the target, so it may have a name that PostgreSQL lacks.
    private static async Task<bool> CanComputeAsync(string region, SourceTable table, DatabaseConnection source)
    {
        try
        {
            await source.ExecuteAsync($"SELECT {region} FROM ONLY {table.Sql} LIMIT 0");
            return true;
        }
        catch (PostgresException failed) when (!MoveFailures.IsTemporary(failed))
        {
            return false;
        }
    }
}
