namespace OrleansGeo.Storage.Memory;

/// <summary>
/// An ordered map: a B+tree with structural sharing. Capturing the root is O(1) and freezes all nodes below it. A later change copies the
/// nodes on its path once, and changes nodes in place if no captured root contains them. Leaves are freed when they are empty but never
/// merged, which needs little space and keeps removal simple (Johnson and Shasha, 1993). Reading a captured root needs no lock, even during
/// writes.
/// </summary>
internal sealed class OrderedTree
{
    private TreeNode _root;
    private long _generation;
    private int _readers;

    internal OrderedTree() => _root = TreeNode.NewLeaf(0);

    // No generation of the other tree equals this one. So this tree copies every shared node before it changes it.
    private OrderedTree(OrderedTree other)
    {
        _root = other._root;
        _generation = other._generation + 1;
    }

    internal long Bytes => _root.Bytes;

    internal TreeNode Root => _root;

    /// <summary>Returns a tree with the same content that changes independently. The other one must not change any more.</summary>
    internal OrderedTree Fork() => new(this);

    /// <summary>Returns the current root, and the generation to pass to <see cref="Release"/>.</summary>
    internal TreeNode Capture(out long generation)
    {
        _readers++;
        generation = _generation;
        return _root;
    }

    /// <summary>Adds a reader to a root captured before. After a write this is unnecessary, because the root is already frozen.</summary>
    internal void CaptureAgain(long generation)
    {
        if (generation == _generation)
        {
            _readers++;
        }
    }

    /// <summary>Ends the use of a captured root. If nothing was written in the meantime, its nodes need not be copied.</summary>
    internal void Release(long generation)
    {
        if (generation == _generation)
        {
            _readers--;
        }
    }

    internal static byte[]? Find(TreeNode root, ReadOnlySpan<byte> key)
    {
        var node = root;
        while (node.Children is { } children)
        {
            node = children[node.ChildFor(key)];
        }

        var slot = node.LowerBound(key);
        return node.HasKeyAt(slot, key) ? node.Values![slot] : null;
    }

    /// <summary>Sets a key. Returns the stored key and its previous value, which is all that an undo needs.</summary>
    internal byte[] Put(ReadOnlySpan<byte> key, byte[] value, out byte[]? previous)
    {
        Freeze();
        var change = new Change { Value = value };
        _root = Put(_root, key, ref change, out var right);
        if (right is not null)
        {
            _root = TreeNode.NewInner(_generation, _root, right);
        }

        previous = change.Previous;
        return change.StoredKey!;
    }

    /// <summary>Removes the keys from start up to, not including, end, and adds each pair to the list, in no order.</summary>
    internal void RemoveRange(ReadOnlySpan<byte> start, ReadOnlySpan<byte> end, List<UndoEntry> removed)
    {
        Freeze();
        var root = RemoveRange(_root, start, end, removed);
        while (root is { Children: { } children, Count: 1 })
        {
            root = children[0];
        }

        _root = root ?? TreeNode.NewLeaf(_generation);
    }

    /// <summary>Removes a key; false when it is absent.</summary>
    internal bool Remove(ReadOnlySpan<byte> key, List<UndoEntry> removed)
    {
        if (Find(_root, key) is null)
        {
            return false;
        }

        Span<byte> successor = key.Length < 256 ? stackalloc byte[key.Length + 1] : new byte[key.Length + 1];
        key.CopyTo(successor);
        successor[^1] = 0;
        RemoveRange(key, successor, removed);
        return true;
    }

    /// <summary>The size of all pairs below the key.</summary>
    internal static long BytesBelow(TreeNode root, ReadOnlySpan<byte> key)
    {
        long sum = 0;
        var node = root;
        while (node.Children is { } children)
        {
            var slot = node.ChildFor(key);
            for (var i = 0; i < slot; i++)
            {
                sum += children[i].Bytes;
            }

            node = children[slot];
        }

        for (var i = 0; i < node.Count && node.Keys[i].AsSpan().SequenceCompareTo(key) < 0; i++)
        {
            sum += TreeNode.PairBytes(node.Keys[i], node.Values![i]);
        }

        return sum;
    }

    /// <summary>The pair that contains the byte at an offset, if all pairs are concatenated in order.</summary>
    internal static UndoEntry PairAt(TreeNode root, long offset)
    {
        var node = root;
        while (node.Children is { } children)
        {
            var slot = 0;
            for (; offset >= children[slot].Bytes; slot++)
            {
                offset -= children[slot].Bytes;
            }

            node = children[slot];
        }

        var i = 0;
        for (; offset >= TreeNode.PairBytes(node.Keys[i], node.Values![i]); i++)
        {
            offset -= TreeNode.PairBytes(node.Keys[i], node.Values[i]);
        }

        return new(node.Keys[i], node.Values[i]);
    }

    private void Freeze()
    {
        if (_readers > 0)
        {
            _generation++;
            _readers = 0;
        }
    }

    private TreeNode Put(TreeNode shared, ReadOnlySpan<byte> key, ref Change change, out TreeNode? right)
    {
        var node = shared.OwnedBy(_generation);
        right = null;
        if (node.Children is { } children)
        {
            var slot = node.ChildFor(key);
            var before = node.Bytes - children[slot].Bytes;
            children[slot] = Put(children[slot], key, ref change, out var sibling);
            node.Bytes = before + children[slot].Bytes + (sibling?.Bytes ?? 0);
            if (sibling is not null)
            {
                InsertOrSplit(node, slot + 1, sibling, out right);
            }

            return node;
        }

        PutIntoLeaf(node, key, ref change, out right);
        return node;
    }

    private static void PutIntoLeaf(TreeNode leaf, ReadOnlySpan<byte> key, ref Change change, out TreeNode? right)
    {
        right = null;
        var slot = leaf.LowerBound(key);
        if (leaf.HasKeyAt(slot, key))
        {
            change.StoredKey = leaf.Keys[slot];
            change.Previous = leaf.Values![slot];
            leaf.Values[slot] = change.Value;
            leaf.Bytes += change.Value.Length - change.Previous.Length;
            return;
        }

        change.StoredKey = key.ToArray();
        if (leaf.Count < TreeNode.Capacity)
        {
            leaf.InsertPair(slot, change.StoredKey, change.Value);
            return;
        }

        right = leaf.Split(ascending: slot == leaf.Count);
        var (target, at) = slot > leaf.Count ? (right, slot - leaf.Count) : (leaf, slot);
        target.InsertPair(at, change.StoredKey, change.Value);
    }

    private static void InsertOrSplit(TreeNode node, int slot, TreeNode child, out TreeNode? right)
    {
        right = null;
        if (node.Count < TreeNode.Capacity)
        {
            node.InsertChild(slot, child);
            return;
        }

        // The node's sum already includes the new child. Move its bytes to the half that receives it.
        node.Bytes -= child.Bytes;
        right = node.Split(ascending: slot == node.Count);
        var (target, at) = slot > node.Count ? (right, slot - node.Count) : (node, slot);
        target.InsertChild(at, child);
        target.Bytes += child.Bytes;
    }

    private TreeNode? RemoveRange(TreeNode shared, ReadOnlySpan<byte> start, ReadOnlySpan<byte> end, List<UndoEntry> removed)
    {
        if (shared.Children is null)
        {
            return RemoveFromLeaf(shared, start, end, removed);
        }

        var node = shared;
        var first = node.ChildFor(start);
        for (var slot = node.ChildFor(end); slot >= first; slot--)
        {
            var child = node.Children![slot];
            var bytesBefore = child.Bytes;
            var left = RemoveRange(child, start, end, removed);
            if (ReferenceEquals(left, child) && left.Bytes == bytesBefore)
            {
                continue;
            }

            node = node.OwnedBy(_generation);
            node.Bytes += (left?.Bytes ?? 0) - bytesBefore;
            if (left is not null)
            {
                node.Children![slot] = left;
            }
            else
            {
                node.RemoveSlots(slot, 1);
            }
        }

        return node.Count == 0 ? null : node;
    }

    private TreeNode? RemoveFromLeaf(TreeNode shared, ReadOnlySpan<byte> start, ReadOnlySpan<byte> end, List<UndoEntry> removed)
    {
        var from = shared.LowerBound(start);
        var to = Math.Max(from, shared.LowerBound(end));
        if (from == to)
        {
            return shared.Count == 0 ? null : shared;
        }

        for (var i = from; i < to; i++)
        {
            removed.Add(new(shared.Keys[i], shared.Values![i]));
        }

        if (to - from == shared.Count)
        {
            return null;
        }

        var leaf = shared.OwnedBy(_generation);
        for (var i = from; i < to; i++)
        {
            leaf.Bytes -= TreeNode.PairBytes(leaf.Keys[i], leaf.Values![i]);
        }

        leaf.RemoveSlots(from, to - from);
        return leaf;
    }

    private struct Change
    {
        internal byte[] Value;
        internal byte[]? StoredKey;
        internal byte[]? Previous;
    }
}
