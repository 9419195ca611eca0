using System.Text.Json;
using OrleansGeo.Api.Views;
using OrleansGeo.Primitives;

namespace OrleansGeo.Api.Requests;

/// <summary>
/// Reads localities from JSON. The value of a region column can be computed by a list of cases, which are tried in order:
/// <c>[{"region":"us-east1","when":{"city":["Boston","New York"],"plan":"paid"}},{"region":"europe-west1"}]</c>.
/// A case applies if each named column has the value, or one of the values. The last case has no conditions.
/// </summary>
internal static class LocalityReader
{
    private const string RegionColumn = "region";

    /// <summary>Reads the member <c>locality</c> of a table; null if there is none.</summary>
    /// <param name="table">The members of the table.</param>
    /// <param name="columns">The columns of a new table; null for an existing table.</param>
    public static TableLocality? Read(JsonMembers table, ImmutableArray<ColumnSpec>? columns) =>
        table.Object<TableLocality>("locality", members => members.Text("type", required: true) switch
        {
            "regional-by-row" => ByRow(members, columns),
            "global" => Global(members),
            var type => Regional(members, type),
        });

    private static TableLocality.Regional Regional(JsonMembers members, string? type)
    {
        var region = members.Text("region");
        if (type is not (null or "regional"))
        {
            members.Refuse("type", "unknown-value", $"must be regional, regional-by-row or global, not {DatumText.Quote(type)}.");
        }

        return new(region is "primary" ? null : region);
    }

    private static TableLocality.Global Global(JsonMembers members)
    {
        if (members.Text("region") is not null)
        {
            members.Refuse(Refusal.Wrong(members.PathOf("region"), "not-with-global", "A global table has no single home region."));
        }

        return new() { Except = [.. members.Texts("except")] };
    }

    private static TableLocality.RegionalByRow ByRow(JsonMembers members, ImmutableArray<ColumnSpec>? given)
    {
        if (given is null)
        {
            members.NotSupported("as", "The cases that compute the region of rows can be set only when the table is created.");
        }

        var columns = given ?? [];
        var column = members.Text("column") ?? RegionColumn;
        members.Refuse(SpecReader.WrongName(column, members.PathOf("column"), NameKind.Member));
        var cases = members.Objects(members.Items("as"), one => Case(one, columns));
        if (members.Has("as") && cases.IsEmpty)
        {
            members.Refuse("as", "empty-list", "has no case.");
        }

        var rehome = members.Choice("rehome", SchemaWords.RehomePolicies) ?? RehomePolicy.Never;
        return new(column, cases.IsEmpty ? null : new(cases), rehome) { Follows = members.Object("follows", Parent) };
    }

    private static RowParent Parent(JsonMembers members) => new(members.RequiredText("table"), [.. members.Texts("columns")]);

    private static RegionCase Case(JsonMembers members, ImmutableArray<ColumnSpec> columns)
    {
        var region = members.RequiredText("region");
        var tests = ImmutableArray.CreateBuilder<RegionTest>();
        if (members.Element("when") is { } when)
        {
            if (when.ValueKind != JsonValueKind.Object)
            {
                members.Refuse(JsonMembers.WrongType(members.PathOf("when"), "an object", when));
            }
            else
            {
                foreach (var test in when.EnumerateObject())
                {
                    tests.Add(Test(test, members, columns));
                }
            }
        }

        return new(region, tests.ToImmutable());
    }

    private static RegionTest Test(JsonProperty test, JsonMembers members, ImmutableArray<ColumnSpec> columns)
    {
        if (!JsonMembers.TryName(test, out var name) || columns.FirstOrDefault(column => column.Name == name) is not { } column)
        {
            members.Refuse("when", "unknown-column", $"names {DatumText.Quote(name)}, which is not a column of the table.");
            return new(name, []);
        }

        var values = ImmutableArray.CreateBuilder<Datum>();
        foreach (var given in test.Value.ValueKind == JsonValueKind.Array ? [.. test.Value.EnumerateArray()] : new[] { test.Value })
        {
            if (column.Type == DatumType.None || !DatumJson.TryRead(column.Type, given, out var value, out var why))
            {
                members.Refuse($"when.{name}", "wrong-type", "does not have the type of the column.");
                continue;
            }

            values.Add(value);
        }

        return new(name, values.ToImmutable());
    }
}
