using OrleansGeo.Api.Answers;
using OrleansGeo.Api.Problems;
using OrleansGeo.Api.Requests;
using OrleansGeo.Primitives;
using OrleansGeo.Requests;
using OrleansGeo.Sql;

namespace OrleansGeo.Api.Resources;

/// <summary>Moves a tenant with the UPDATE of its row, because only a statement of SQL may take hours.</summary>
internal static class TenantMoveRun
{
    public static async Task<IResult> RunAsync(
        HttpContext http, IGeoStore store, string database, TableInfo table, ImmutableArray<Datum> key, string region)
    {
        var spec = table.Spec;
        if (spec.Locality is not TableLocality.RegionalByRow { Column: var column })
        {
            return new GeoProblem(new(GeoErrorKind.Unprocessable, "not-by-row", $"The table {spec.Name} is not regional by row."));
        }

        var name = $"{QuotedNames.Quote(QualifiedNames.SchemaOf(spec.Name))}.{QuotedNames.Quote(QualifiedNames.LocalOf(spec.Name))}";
        var where = string.Join(" AND ", spec.PrimaryKey.Select(static (one, i) => $"{QuotedNames.Quote(one)} = ${i + 2}"));
        var update = new SqlText($"UPDATE {name} SET {QuotedNames.Quote(column)} = $1 WHERE {where}", [Datum.FromString(region), .. key]);

        // A proxy may close the silent connection. Users cancel the move through its operation.
        var options = http.PatientOptions(ExecuteSql.TimeoutMsMax);
        var moved = await store.ExecuteSqlAsync(database, update, ReadBound.Strong, options, CancellationToken.None);
        return moved.Value is { Items: [{ RowCount: 0 }] }
            ? new GeoProblem(new(GeoErrorKind.NotFound, "row-not-found", $"The table {spec.Name} has no row with this key."), moved.Meta)
            : Answer.Done(moved);
    }
}
