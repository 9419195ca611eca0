using OrleansGeo.Protocol;

namespace OrleansGeo.Tests.Api.Model;

/// <summary>A table of the model with every version of every row.</summary>
internal sealed class ModelTable(TableDescriptor info, HlcTimestamp created)
{
    public TableDescriptor Info { get; set; } = info;

    public HlcTimestamp Created { get; } = created;

    /// <summary>The versions of each row, oldest first; null is a deletion.</summary>
    public SortedDictionary<ImmutableArray<Datum>, List<(HlcTimestamp Version, Row? Row)>> History { get; } = new(KeyOrder.Instance);

    /// <summary>Returns the row at a timestamp.</summary>
    public VersionedRow? At(ImmutableArray<Datum> key, HlcTimestamp timestamp) =>
        History.TryGetValue(key, out var versions) && versions.FindLastIndex(version => version.Version <= timestamp) is >= 0 and var at
            && versions[at].Row is { } row
            ? new VersionedRow(key, versions[at].Version, row)
            : null;

    /// <summary>Returns all rows at a timestamp in key order.</summary>
    public IEnumerable<VersionedRow> Rows(HlcTimestamp timestamp) => History.Keys.Select(key => At(key, timestamp)).OfType<VersionedRow>();

    /// <summary>Adds a version.</summary>
    public void Append(ImmutableArray<Datum> key, HlcTimestamp version, Row? row)
    {
        if (!History.TryGetValue(key, out var versions))
        {
            History[key] = versions = [];
        }

        versions.Add((version, row));
    }

    /// <summary>Gives every version of every row the defaults of new columns.</summary>
    public void Fill(IEnumerable<ColumnSpec> added)
    {
        KeyValuePair<string, Datum>[] defaults =
        [
            .. added.Select(column => KeyValuePair.Create(column.Name, column.Default ?? Datum.Null)).Where(pair => !pair.Value.IsNull),
        ];
        foreach (var versions in History.Values)
        {
            for (var i = 0; i < versions.Count; i++)
            {
                versions[i] = versions[i].Row is { } row ? (versions[i].Version, new Row([.. row.Values, .. defaults])) : versions[i];
            }
        }
    }
}
