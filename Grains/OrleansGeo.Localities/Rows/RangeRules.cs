namespace OrleansGeo.Localities;

/// <summary>Tells a range, which has no schema, where the columns of a table are.</summary>
internal static class ColumnSources
{
    extension(ColumnSource)
    {
        /// <summary>Returns the source of the column at a position. It gives null for a column that the index does not hold.</summary>
        /// <param name="layout">The table.</param>
        /// <param name="index">The index; null for rows.</param>
        /// <param name="position">The column.</param>
        /// <param name="stored">A key in the partition.</param>
        public static ColumnSource Of(RowLayout layout, RowIndex? index, int position, Key stored)
        {
            var (id, inKey) = (layout.Table.ColumnIds[position], Array.IndexOf(index?.KeyPositions ?? layout.KeyPositions, position));
            return layout.Regions is { } regions && position == regions.Position && (index is not null || !regions.IsInKey)
                ? new(0, -1, Datum.FromString(regions.PartitionOf(stored).Region))
                : index is not null ? new(id, inKey, Datum.Null)
                : inKey >= 0 ? new(layout.SpelledKeyPositions.Contains(position) ? id : 0, inKey, Datum.Null)
                : new(id, -1, layout.Missing(position));
        }
    }
}

/// <summary>Converts the conditions of a scan to the form in which a range tests them.</summary>
internal static class ScanFragments
{
    extension(ScanFragment)
    {
        /// <summary>Returns the fragment of valid conditions.</summary>
        /// <param name="layout">The table.</param>
        /// <param name="index">The index, which must hold all columns of the conditions; null for rows.</param>
        /// <param name="where">The conditions.</param>
        /// <param name="stored">A key in the partition.</param>
        public static ScanFragment Of(RowLayout layout, RowIndex? index, ImmutableArray<ScanCondition> where, Key stored)
        {
            var columns = new OrderedDictionary<int, ColumnSource>();
            ImmutableArray<RowCheck> checks = [.. where.Select(condition => RowCheck.Of(layout, condition, SlotOf))];
            return new([.. columns.Values]) { Checks = checks };

            (int, Datum) SlotOf(int position)
            {
                columns.TryAdd(position, ColumnSource.Of(layout, index, position, stored), out var slot);
                return (slot, Datum.Null);
            }
        }
    }
}

/// <summary>Does the same for the condition on one row.</summary>
internal static class RowChecks
{
    extension(RowCheck)
    {
        /// <summary>Returns the check of a valid condition on the row with a key.</summary>
        public static RowCheck Of(RowLayout layout, ScanCondition condition, ImmutableArray<Datum> key) =>
            RowCheck.Of(layout, condition, position => (
                layout.Table.ColumnIds[position],
                Array.IndexOf(layout.KeyPositions, position) is >= 0 and var inKey
                    ? layout.Types[position].AsStored(key[inKey])
                    : layout.Missing(position)));

        /// <summary>Returns the check of a valid condition, given the id and the default for each position of a column.</summary>
        public static RowCheck Of(RowLayout layout, ScanCondition condition, Func<int, (int Id, Datum Default)> sourceOf)
        {
            if (condition.IsGroup)
            {
                var operands = condition.Operands.Select(one => RowCheck.Of(layout, one, sourceOf));
                return new(new(0, condition.Operator, default, default), [], [.. operands]);
            }

            var position = layout.PositionOf(condition.Column);
            var (id, missing) = sourceOf(position);
            var type = layout.Types[position];
            return new(new(id, condition.Operator, type.AsLiteral(condition.Literal), missing), condition.Path, [])
            {
                DeclaredType = DeclaredComparison.TypeOf(type, condition),
            };
        }
    }
}

/// <summary>Does the same for the expiry of a table.</summary>
internal static class RowExpiries
{
    extension(RowExpiry)
    {
        /// <summary>Returns the rule of a table; null if its rows never expire.</summary>
        public static RowExpiry? Of(RowLayout layout)
        {
            if (layout.Table.Spec.Expiry is not { } expiry)
            {
                return null;
            }

            var (position, afterMs) = (layout.Table.ExpiryPosition(), (long)expiry.After.TotalMilliseconds);
            return position < 0
                ? new(0, -1, afterMs, Datum.Null)
                : new(layout.Table.ColumnIds[position], Array.IndexOf(layout.KeyPositions, position), afterMs, layout.Missing(position));
        }
    }
}
