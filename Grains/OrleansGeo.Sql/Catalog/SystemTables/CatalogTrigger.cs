namespace OrleansGeo.Sql.Catalog;

/// <summary>A trigger as the system tables show it.</summary>
internal sealed record CatalogTrigger(long Oid, CatalogRelation Table, TableDescriptor Info, TriggerSpec Spec)
{
    public const long TableOid = 2620;

    public CatalogAddress Address => new(TableOid, Oid);

    /// <summary>The bits of <c>tgtype</c>.</summary>
    public int Type => (Spec.IsForRows ? 1 : 0) + (Table is CatalogView && Spec.IsForRows ? 64 : Spec.IsBefore ? 2 : 0)
        + Spec.Events.Sum(static kind => 1 << (int)kind);

    /// <summary>The columns of UPDATE OF.</summary>
    public IEnumerable<CatalogColumn> Columns =>
        Spec.ColumnIds.Select(id => (Table as CatalogTable)?.ColumnWithId(id) ?? Table.Columns[id - 1]);

    public string Timing => StoredTriggers.TimingOf(Info, Spec);

    /// <summary>Returns those of a table or view.</summary>
    public static IEnumerable<CatalogTrigger> Of(CatalogRelation table, TableDescriptor info, ObjectOids oids) =>
        info.Spec.Triggers.Select(trigger => new CatalogTrigger(oids.Take(info, $"trigger {trigger.Id}"), table, info, trigger));

    /// <summary>The function is its first dependency that is not a table.</summary>
    public long OidOfFunction(DatabaseObjects objects) => objects.Dependencies.ByDependent[Oid]
        .FirstOrDefault(one => one.Dependent == Address && one.Referenced.Table != CatalogDependencies.Classes)?.Referenced.Oid ?? 0;

    /// <summary>Returns the statement that creates it.</summary>
    public string Describe(CatalogSnapshot catalog, bool isPretty)
    {
        var columns = Spec.ColumnIds.IsEmpty ? "" : $" OF {string.Join(", ", Columns.Select(static one => Identifiers.Quote(one.Name)))}";
        var events = Spec.Events.Select(kind => StoredTriggers.WordOf(kind) + (kind == TriggerEvent.Update ? columns : ""));
        var tables = Referencing("OLD", Spec.OldTable) + Referencing("NEW", Spec.NewTable);
        var head = $"CREATE TRIGGER {Identifiers.Quote(Spec.Name)} {Timing} {string.Join(" OR ", events)} "
            + $"ON {(isPretty ? catalog.NameOf(Table) : Table.QualifiedName)}{(tables.Length == 0 ? "" : " REFERENCING")}{tables} "
            + $"FOR EACH {StoredTriggers.LevelOf(Spec)}";
        var condition = DescribeCondition(catalog, isPretty) is { } text ? $" WHEN ({text})" : "";
        return $"{catalog.InGenerated(head)}{condition} {DescribeCall(catalog)}";

        static string Referencing(string kind, string? name) => name is null ? "" : $" {kind} TABLE AS {Identifiers.Quote(name)}";
    }

    /// <summary>Returns null if it has no condition.</summary>
    public string? DescribeCondition(CatalogSnapshot catalog, bool isPretty)
    {
        if (TriggerConditions.Bind(Spec, Info) is not { } bound)
        {
            return null;
        }

        var place = TriggerConditions.PlaceIn(Info.Spec);
        var text = catalog.PrinterOf(place.NameOfColumn, isPretty, place.NameOfRow).Print(bound);
        return catalog.IsForDump ? DumpCatalog.Qualified(text, catalog.Objects.ExtensionSchema) : text;
    }

    public string DescribeCall(CatalogSnapshot catalog)
    {
        var function = StoredTriggers.FunctionOf(Info, Spec, catalog.Objects.Graph);
        var schema = catalog.Path.Listed.Contains(function.Schema) ? "" : $"{Identifiers.Quote(function.Schema)}.";
        var arguments = Spec.Arguments.Select(Identifiers.QuoteText);
        return $"EXECUTE FUNCTION {catalog.InGenerated(schema + Identifiers.Quote(function.Syntax.Name))}({string.Join(", ", arguments)})";
    }
}
