namespace OrleansGeo.Protocol;

/// <summary>Recognises keys with indexed values of rows that must stay in some regions. System data must not have them.</summary>
internal static class RestrictedEntries
{
    /// <summary>Returns the position at which the values begin in such a key; null for other keys.</summary>
    public static int? StartOfValues(SystemView view, Key key)
    {
        var partition = TableKeys.TableOf(key.Span);
        if (partition == 0 || !IsRestricted(view, partition))
        {
            return null;
        }

        var rest = key.Span[TableKeys.Prefix(partition).Length..];
        try
        {
            KeyEncoding.DecodeUnsigned(ref rest, out var index);
            return index > TableKeys.PrimaryIndex && !rest.IsEmpty ? key.Length - rest.Length : null;
        }
        catch (CodecException)
        {
            // The bound of a span may end before the id of an index does.
            return null;
        }
    }

    /// <summary>True if the rows of a partition must stay in some regions. One that this node does not know yet may have such.</summary>
    public static bool IsRestricted(SystemView view, long partition)
    {
        if (view.TableOf(partition)?.Info is not { } table || view.Databases.GetValueOrDefault(table.Database)?.Spec is not { } database)
        {
            return true;
        }

        string?[] homes = [table.HomeOf(partition) ?? table.HomeRegion, table.FormerHomeOf(partition)];
        return table.Spec.Locality is not TableLocality.Global && (database.Placement == PlacementPolicy.Restricted
            || database.SuperRegions.Any(group => group.Regions.Any(homes.Contains)));
    }
}
