using System.Runtime.InteropServices;

namespace OrleansGeo.Localities;

/// <summary>
/// The tenant that a statement names, if it names only one. It is a mutable struct, so change it only through
/// <see cref="WholeRequest.Tenant"/>.
/// </summary>
[StructLayout(LayoutKind.Auto)]
internal struct NamedTenant
{
    private long _table;
    private Datum[]? _key;
    private bool _areSeveral;

    /// <summary>Returns the id of the table that a table follows, if that is the table of the tenants; else null.</summary>
    /// <remarks>With restricted placement no tenant gets advice, so none is counted.</remarks>
    public static long? TableFollowedBy(SystemView view, TableDescriptor table) =>
        RowLayout.Of(table).References.Following?.Link?.Parent is { } id && view.TableOf(id)?.Info is { } parent
        && RowLayout.Of(parent).References.Following is null
        && view.Databases.GetValueOrDefault(table.Database)?.Spec.Placement != PlacementPolicy.Restricted
            ? id
            : null;

    /// <summary>Notes the keys of the tenants of a read or write. A key with a null names none.</summary>
    public void Note(long table, List<Datum[]> keys)
    {
        foreach (var key in keys)
        {
            if (!_areSeveral && !Array.Exists(key, static value => value.IsNull))
            {
                _areSeveral = _key is not null && (table != _table || !key.AsSpan().SequenceEqual(_key));
                (_table, _key) = (table, key);
            }
        }
    }

    public readonly void AddTo(TableUsage usage, string database, string region, bool isFar)
    {
        if (_key is not null && !_areSeveral)
        {
            usage.AddTenantCall(database, _table, _key, region, isFar);
        }
    }
}
