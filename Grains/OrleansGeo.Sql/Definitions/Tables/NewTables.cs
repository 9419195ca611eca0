using System.Globalization;
using OrleansGeo.Sql.Catalog;
using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql.Definitions;

/// <summary>Converts CREATE TABLE to the definition of a table.</summary>
internal static class NewTables
{
    public static TableSpec SpecOf(CreateTableStatement create, DefinitionCatalog catalog, EvaluationContext context, List<string> notices)
    {
        var name = QualifiedNames.Beside(catalog.NewNameOf(create.Table), create.Table.Name.Text);
        var empty = new TableSpec(name, [], [], LocalityOf(create.Locality, catalog), GoalOf(create.SurvivesRegion));
        var table = new TableDraft(catalog, TemporarySpecs.Of(empty, create, catalog, context), context);
        var likes = create.Likes.Select(like => new LikeClause(table, like)).ToList();
        if (likes.Count > 0 && create.Locality is { Form: LocalityForm.RegionalByRow, Name: { } given }
            && create.Columns.All(column => column.Name.Text != given.Text))
        {
            throw SqlException.Unsupported("REGIONAL BY ROW AS with a column that LIKE copies", given.Offset);
        }

        var region = create.Locality is { Form: LocalityForm.RegionalByRow } byRow ? RegionColumns.Choose(create, byRow, notices) : null;
        foreach (var (position, column) in create.Columns.Index())
        {
            likes.FindAll(like => like.Position == position).ForEach(static like => like.AddColumns());
            table.AddColumn(column == region ? RegionColumns.SpecOf(column, table) : ColumnSpecs.Of(column, table), column.Name.Offset);
        }

        likes.FindAll(like => like.Position == create.Columns.Length).ForEach(static like => like.AddColumns());
        if (region is not null && !create.Columns.Contains(region) && table.FindColumn(region.Name.Text) is not null)
        {
            throw SqlException.Unsupported($"REGIONAL BY ROW if LIKE copies a column \"{region.Name.Text}\"", region.Name.Offset);
        }

        if (region is not null && table.FindColumn(region.Name.Text) is null)
        {
            table.AddColumn(RegionColumns.SpecOf(region, table), region.Name.Offset);
        }

        foreach (var column in create.Columns.Where(column => column != region))
        {
            GeneratedColumnEditor.Define(table, column);
        }

        foreach (var check in create.Constraints.OfType<CheckSyntax>())
        {
            table.AddCheck(check);
        }

        AddIndexes(table, create, likes.Select(static like => like.Key).OfType<IndexSyntax>(), notices);
        likes.ForEach(static like => like.AddConstraints());
        if (region is not null)
        {
            var rule = region.Computed is { } computed ? new RegionRuleReader(table).Read(computed.Syntax) : null;
            table.Spec = table.Spec with { Locality = new TableLocality.RegionalByRow(region.Name.Text, rule) };
            RecommendUuid(table.Spec, create.Locality!.Follows, notices);
        }

        foreach (var key in create.Constraints.OfType<ForeignKeySyntax>())
        {
            ForeignKeySpecs.Add(table, key);
        }

        var spec = create.Parameters.Aggregate(table.Spec, WithParameter);
        return create.Locality?.Follows is not { } follows ? spec
            : spec with { ForeignKeys = spec.ForeignKeys.Add(ForeignKeySpecs.FollowingOf(table, spec.Locality, follows)) };
    }

    /// <summary>Returns a locality other than regional by row.</summary>
    public static TableLocality LocalityOf(LocalitySyntax? locality, DefinitionCatalog catalog) => locality switch
    {
        { Form: LocalityForm.Global } => new TableLocality.Global(),
        { Form: LocalityForm.Regional, Name: { } region } => new TableLocality.Regional(catalog.RegionOf(region)),
        _ => new TableLocality.Regional(),
    };

    public static SurvivalGoal? GoalOf(bool? survivesRegion) => survivesRegion switch
    {
        true => SurvivalGoal.Region,
        false => SurvivalGoal.Zone,
        null => null,
    };

    private static void AddIndexes(TableDraft table, CreateTableStatement create, IEnumerable<IndexSyntax> copiedKeys, List<string> notices)
    {
        List<IndexSyntax> indexes = [.. WithoutRepeatedKeys(create.Constraints.OfType<IndexSyntax>()), .. copiedKeys];
        var keys = indexes.FindAll(static index => index.Form == IndexForm.PrimaryKey);
        if (keys.Count > 1)
        {
            throw table.SecondPrimaryKey(keys[1].Offset);
        }

        // SHOW CREATE TABLE lists the hidden key of a table, also if it has got a primary key since.
        var rowId = table.Spec.Columns.FirstOrDefault(PrimaryKeys.IsRowId);
        var needsIndex = keys.Exists(one => !PrimaryKeys.CanStoreBy(table.Spec, one.Columns.Select(static column => column.Name.Text)));
        if (keys is [var key] && !needsIndex && (rowId is null || (key.Columns is [var only] && only.Name.Text == rowId.Name)))
        {
            var stored = table.IndexOf(key);
            table.Spec = table.Spec with { PrimaryKey = stored.ColumnNames(), PrimaryKeyName = stored.Name };
            indexes.Remove(key);
        }
        else
        {
            if (rowId is null)
            {
                table.AddColumn(rowId = PrimaryKeys.NewRowId(name => table.FindColumn(name) is not null), create.Table.Offset);
            }

            table.Spec = table.Spec with { PrimaryKey = [rowId.Name] };
            notices.AddRange(needsIndex ? [PrimaryKeys.RowIdNotice(table.Spec)] : []);
        }

        foreach (var index in indexes)
        {
            table.AddIndex(table.IndexOf(index), index.Offset);
        }

        foreach (var column in PrimaryKeys.ColumnsOf(table.Spec))
        {
            table.SetColumn(table.FindColumn(column)! with { Nullable = false });
        }
    }

    // As in PostgreSQL, UNIQUE on the columns of another key adds no index. It only gives its name to a key that has none.
    private static List<IndexSyntax> WithoutRepeatedKeys(IEnumerable<IndexSyntax> indexes)
    {
        var (kept, places) = (new List<IndexSyntax>(), new Dictionary<string, int>(StringComparer.Ordinal));
        foreach (var index in indexes)
        {
            var columns = $"{string.Join(' ', index.Columns.Select(static one => Identifiers.Quote(one.Name.Text)))};"
                + string.Join(' ', index.Included.Select(static one => Identifiers.Quote(one.Text))) + $";{index.NullsNotDistinct}";
            if (index.Form is IndexForm.Index or IndexForm.UniqueIndex || places.TryAdd(columns, kept.Count)
                || (index.Form == IndexForm.PrimaryKey && kept[places[columns]].Form == IndexForm.PrimaryKey))
            {
                kept.Add(index);
            }
            else
            {
                var earlier = kept[places[columns]];
                var (key, repeat) = index.Form == IndexForm.PrimaryKey ? (index, earlier) : (earlier, index);
                kept[places[columns]] = key with { Name = key.Name ?? repeat.Name };
            }
        }

        return kept;
    }

    private static void RecommendUuid(TableSpec table, ForeignKeySyntax? follows, List<string> notices)
    {
        if (table.Columns.FirstOrDefault(column => column.Sequence is not null && table.PrimaryKey.Contains(column.Name)) is { } numbered
            && !(table.PrimaryKey.Length == 1 && numbered.Sequence is { Increment: 1, Cache: null or >= KeyBlock.Size })
            && !table.PrimaryKey.Contains(((TableLocality.RegionalByRow)table.Locality).Column)
            && follows?.Columns.All(column => table.PrimaryKey.Contains(column.Text)) != true)
        {
            notices.Add($"an insert into \"{table.Name}\" must check in all regions that \"{numbered.Name}\" is unique; "
                + "a key of the type uuid with DEFAULT gen_random_uuid() needs no such check");
        }
    }

    private static TableSpec WithParameter(TableSpec table, StorageParameter parameter)
    {
        var (name, value) = (parameter.Name.Text, parameter.Value);
        SqlException Invalid() => new(
            SqlStates.InvalidParameterValue, $"the parameter \"{name}\" has an invalid value, or does not fit the locality",
            parameter.Name.Offset);
        TimeSpan Seconds()
        {
            if (!uint.TryParse(value, NumberStyles.None, CultureInfo.InvariantCulture, out var seconds))
            {
                throw Invalid();
            }

            return TimeSpan.FromSeconds(seconds);
        }

        ImmutableArray<string> Regions() => [.. value.Split(',', StringSplitOptions.TrimEntries)];
        return (name, table.Locality) switch
        {
            (StorageParameter.ExpireColumn, _) => table with { Expiry = new(value, table.Expiry?.After ?? default) },
            (StorageParameter.ExpireAfter, _) => table with { Expiry = new(table.Expiry?.Column, Seconds()) },
            (StorageParameter.KeepVersions, _) => table with { KeepVersions = Seconds() },
            (StorageParameter.Failover, _) => table with { Failover = Regions() },
            (StorageParameter.Except, TableLocality.Global) => table with { Locality = new TableLocality.Global { Except = Regions() } },
            (StorageParameter.Rehome, TableLocality.RegionalByRow byRow) when value is "on-write" or "on-access" =>
                table with { Locality = byRow with { Rehome = value == "on-write" ? RehomePolicy.OnWrite : RehomePolicy.OnAccess } },
            _ => throw Invalid(),
        };
    }
}
