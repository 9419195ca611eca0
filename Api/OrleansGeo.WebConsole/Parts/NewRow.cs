using OrleansGeo.Primitives;

namespace OrleansGeo.WebConsole.Parts;

/// <summary>Makes up an insert whose cost can be predicted. An insert of an existing key or unique value would only be refused.</summary>
internal static class NewRow
{
    private const string Text = "~a new row~";
    private const long Number = 7_654_321_987_654;
    private const long Seconds = 200_000_000_001;

    /// <summary>Returns an insert of a row like a sample, with another value in its key and in each unique index.</summary>
    public static RowWrite Like(TableInfo table, VersionedRow sample)
    {
        var (spec, region) = (table.Spec, LocalityWords.RegionColumn(table));
        var values = spec.Columns.ToDictionary(static column => column.Name, column => sample.Row[column.Name], StringComparer.Ordinal);
        var computesRegion = (spec.Locality as TableLocality.RegionalByRow)?.As?.Cases
            .SelectMany(static one => one.When).Select(static test => test.Column).ToArray() ?? [];
        var unique = spec.Indexes.Where(static index => index.Unique).Select(static index => index.ColumnNames()).Prepend(spec.PrimaryKey);
        foreach (var columns in unique)
        {
            // Prefer a column that has many values, and that leaves the row in the region of the sample.
            var changed = columns.Reverse().Where(name => name != region)
                .OrderBy(name => values[name].Type == DatumType.Bool).ThenBy(computesRegion.Contains).FirstOrDefault();
            if (changed is not null)
            {
                values[changed] = Unlikely(sample.Row[changed]);
            }
        }

        // Without the region column, a new row is at home where the request is sent. Generated values need no check in other regions.
        var generated = spec.Columns.Where(static column => column.DefaultFunction is not null).Select(static one => one.Name).ToArray();
        return new(
            WriteKind.Insert, [.. spec.PrimaryKey.Select(name => generated.Contains(name) ? Datum.Null : values[name])],
            [.. values.Where(value => !table.IsKey(value.Key) && value.Key != region && !generated.Contains(value.Key))],
            Precondition.None);
    }

    // A null stays, because it conflicts with no other value.
    private static Datum Unlikely(Datum value) => value.Type switch
    {
        DatumType.String => Datum.FromString(Text),
        DatumType.Int64 => Datum.FromInt64(Number),
        DatumType.Float64 => Datum.FromFloat64(Number),
        DatumType.Decimal => Datum.FromDecimal(Number),
        DatumType.Bool => Datum.FromBool(!value.AsBool()),
        DatumType.Uuid => Datum.FromUuid(Guid.AllBitsSet),
        DatumType.Timestamp => Datum.FromTimestamp(Seconds, 0),
        DatumType.DateTime => Datum.FromDateTime(Seconds, 0),
        DatumType.Date => Datum.FromDate(DateOnly.MaxValue.AddDays(-1)),
        DatumType.Bytes => Datum.FromBytes(System.Text.Encoding.UTF8.GetBytes(Text)),
        DatumType.Json => Datum.FromJson($"\"{Text}\""),
        _ => value,
    };
}
