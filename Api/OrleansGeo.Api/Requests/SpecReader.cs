using System.Text.Json;
using System.Text.RegularExpressions;
using OrleansGeo.Api.Views;
using OrleansGeo.Primitives;

namespace OrleansGeo.Api.Requests;

/// <summary>
/// Reads databases, tables and changes of them from JSON. It checks structure and names. The store checks regions and survival goals,
/// because it knows the nodes.
/// </summary>
internal static partial class SpecReader
{
    private const string UuidFunction = ColumnSpec.RandomUuid;

    /// <summary>Reads a database to create.</summary>
    public static DatabaseSpec Database(JsonMembers members)
    {
        var name = members.RequiredText("name");
        var primary = members.RequiredText("primaryRegion");
        var regions = members.Texts("regions", required: true);
        var survive = members.Choice("survive", SchemaWords.Goals) ?? SurvivalGoal.Zone;
        var placement = members.Choice("placement", SchemaWords.Placements) ?? PlacementPolicy.Default;
        var secondary = members.Text("secondaryRegion");
        var witness = members.Text("witnessRegion");
        members.Refuse(WrongName(name, "name", NameKind.Database));
        return new(name, primary, regions, survive, placement, secondary, witness);
    }

    /// <summary>Reads a table to create.</summary>
    public static TableSpec Table(JsonMembers members)
    {
        var name = members.RequiredText("name");
        var columns = members.Items("columns", required: true, GeoLimits.ColumnsMax);
        var primaryKey = members.Texts("primaryKey", required: true);
        var survive = members.Choice("survive", SchemaWords.Goals);
        var indexes = members.Objects(members.Items("indexes", countMax: GeoLimits.IndexesMax), Index);
        var failover = members.Texts("failover");
        members.Refuse(WrongName(name, "name", NameKind.Table));
        var specs = members.Objects(columns, column => Column(column, primaryKey));
        var locality = LocalityReader.Read(members, specs) ?? new TableLocality.Regional();
        var expiry = members.Object("expiry", Expiry);
        var kept = members.Object("keepVersions", KeepVersions)?.Time;
        return new(name, specs, primaryKey, locality, survive)
        {
            Failover = failover,
            Indexes = indexes,
            Expiry = expiry,
            KeepVersions = kept,
            Checks = members.Objects(members.Items("checks", countMax: GeoLimits.ChecksMax), ConstraintReader.Check),
            ForeignKeys = members.Objects(members.Items("foreignKeys", countMax: GeoLimits.ForeignKeysMax), ConstraintReader.ForeignKey),
        };
    }

    /// <summary>Reads the columns to add to a table.</summary>
    public static TableChange Change(JsonMembers members)
    {
        var columns = members.Items("addColumns", required: true, GeoLimits.ColumnsMax);
        var specs = members.Objects(columns, static column => Column(column, []));
        if (specs.IsEmpty)
        {
            members.Refuse("addColumns", "empty-list", "is empty.");
        }

        return new(specs);
    }

    /// <summary>Reads an index.</summary>
    public static IndexSpec Index(JsonMembers members) =>
        new(MemberName(members), members.Texts("columns", required: true), members.Flag("unique") ?? false)
        {
            Storing = members.Texts("storing"),
        };

    /// <summary>Reads the expiry of a table. The store checks the column.</summary>
    public static TableExpiry Expiry(JsonMembers members) => new(
        members.Text("column"),
        TimeSpan.FromSeconds(members.Number("afterSeconds", 0, (long)TableExpiry.AfterMax.TotalSeconds, "bad-expiry") ?? 0));

    /// <summary>Reads how long a table keeps old versions. The store checks the limits.</summary>
    public static TableAlteration.KeepVersions KeepVersions(JsonMembers members)
    {
        if (members.Element("seconds") is { ValueKind: JsonValueKind.Number } given && given.TryGetInt32(out var seconds))
        {
            return new(TimeSpan.FromSeconds(seconds));
        }

        var (min, max) = ((long)GeoLimits.KeepVersionsMin.TotalSeconds, (long)GeoLimits.KeepVersionsMax.TotalSeconds);
        members.Refuse("seconds", "bad-keep-versions", $"must be a whole number between {min} and {max}.");
        return new(Time: null);
    }

    /// <summary>Reads the name of a new column, index or constraint; empty after an error.</summary>
    public static string MemberName(JsonMembers members) => members.Name("name", NameKind.Member, required: true) ?? "";

    /// <summary>Returns an error if a name is invalid. Returns null if it is valid or missing; the caller reports a missing name.</summary>
    public static GeoError? WrongName(string? name, string path, NameKind kind) => name is null || ObjectNames.IsValid(name, kind)
        ? null
        : Refusal.Wrong(path, "bad-name", $"'{path}' must have {ObjectNames.FormOf(kind)}; it is {DatumText.Quote(name)}.");

    private static ColumnSpec Column(JsonMembers members, ImmutableArray<string> primaryKey)
    {
        var name = MemberName(members);
        members.Element("type", required: true);
        var type = members.Choice("type", SchemaWords.Types) ?? DatumType.None;
        var isKey = primaryKey.Contains(name, StringComparer.Ordinal);
        var nullable = members.Flag("nullable");
        if (members.Has("unique"))
        {
            members.Refuse(
                "unique", "unknown-member",
                $$"""is unknown. Add {"name": "by-{{name}}", "columns": ["{{name}}"], "unique": true} to 'indexes'.""");
        }

        if (isKey && nullable is true)
        {
            members.Refuse(
                Refusal.Wrong(members.PathOf("nullable"), "key-not-nullable", $"{name} belongs to the primary key, which is never null."));
        }

        var sqlType = members.Text("sqlType");
        var (value, function) = Default(type, ValueForms.Of(sqlType), members);
        return new(name, type, nullable ?? !isKey, value, function)
        {
            SqlType = sqlType,
            Sequence = members.Object("sequence", ConstraintReader.Sequence),
            Hidden = members.Flag("hidden") ?? false,
        };
    }

    /// <summary>Reads the default of a column: a value, or an expression. The view of a column has an expression in both members.</summary>
    internal static (Datum? Value, string? Function) Default(DatumType type, ValueForm form, JsonMembers members)
    {
        var expression = members.Text("defaultExpression");
        if (members.Element("default") is not { } given || type == DatumType.None)
        {
            return (null, expression);
        }

        var isText = given.ValueKind == JsonValueKind.String;
        if (expression is not null)
        {
            members.Refuse(isText && given.ValueEquals(expression) ? null
                : Refusal.Wrong(members.PathOf("default"), "two-defaults", "Give either 'default' or 'defaultExpression'."));
            return (null, expression);
        }

        if (isText && type == DatumType.Uuid && given.ValueEquals(UuidFunction))
        {
            return (null, UuidFunction);
        }

        if (isText && type is DatumType.Timestamp or DatumType.DateTime or DatumType.Date && CurrentTime().IsMatch(given.GetRawText()))
        {
            return (null, given.GetString());
        }

        // Every row would get the name of the function. Other texts with parentheses are ordinary values.
        if (isText && SqlFunction().IsMatch(given.GetRawText()))
        {
            members.Refuse(Refusal.Wrong(
                members.PathOf("default"), "unknown-function",
                $"'{members.PathOf("default")}' looks like a function. It can be {UuidFunction} for a column of the type uuid, "
                + "and now() for a time. Give other expressions of SQL as 'defaultExpression'."));
            return default;
        }

        if (DatumJson.TryRead(type, given, form, out var value, out var why))
        {
            return (value, null);
        }

        var also = type == DatumType.Uuid ? $" or {UuidFunction}" : "";
        members.Refuse(Refusal.Wrong(members.PathOf("default"), "wrong-type", $"'{members.PathOf("default")}': {why}{also}."));
        return default;
    }

    [GeneratedRegex(
        """^"(?:now\(\)|current_timestamp|current_date|localtimestamp)"$""", RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex CurrentTime();

    [GeneratedRegex(
        """^" *(?:(?:\w*uuid\w*|newid|now|getdate|getutcdate|\w+_timestamp|unique_rowid)\( *\)|current_(?:timestamp|date)) *"$""",
        RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex SqlFunction();
}
