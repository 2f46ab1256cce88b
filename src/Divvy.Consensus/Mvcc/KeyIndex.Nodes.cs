namespace Divvy.Consensus.Mvcc;

/// <content>The inner nodes of the tree.</content>
internal sealed partial class KeyIndex
{
    private abstract class Node
    {
        public int Count { get; protected set; }

        /// <summary>The node's first key when it was split off.</summary>
        public byte[] Separator { get; protected set; } = [];
    }

    private sealed class Inner : Node
    {
        /// <summary>The children's separators, beside them.</summary>
        private readonly byte[][] separators = new byte[Fanout][];

        public Inner(Node left, Node right)
        {
            Children[0] = left;
            Children[1] = right;
            separators[0] = left.Separator;
            separators[1] = right.Separator;
            Count = 2;
            Separator = left.Separator;
        }

        private Inner()
        {
        }

        public Node[] Children { get; } = new Node[Fanout];

        /// <summary>The last child whose separator is at or below the key, else the first.</summary>
        public int ChildFor(ReadOnlySpan<byte> key)
        {
            int low = 1, high = Count;
            while (low < high)
            {
                var middle = (low + high) >>> 1;
                if (key.SequenceCompareTo(separators[middle]) >= 0)
                    low = middle + 1;
                else
                    high = middle;
            }
            return low - 1;
        }

        public void InsertAfter(int position, Node child)
        {
            position++;
            Array.Copy(Children, position, Children, position + 1, Count - position);
            Array.Copy(separators, position, separators, position + 1, Count - position);
            Children[position] = child;
            separators[position] = child.Separator;
            Count++;
        }

        public void RemoveAt(int position)
        {
            Count--;
            Array.Copy(Children, position + 1, Children, position, Count - position);
            Array.Copy(separators, position + 1, separators, position, Count - position);
            Children[Count] = null!;
            separators[Count] = null!;
        }

        public Inner Split()
        {
            var keep = Fanout / 2;
            var right = new Inner { Count = Count - keep };
            Array.Copy(Children, keep, right.Children, 0, right.Count);
            Array.Copy(separators, keep, right.separators, 0, right.Count);
            Array.Clear(Children, keep, right.Count);
            Array.Clear(separators, keep, right.Count);
            Count = keep;
            right.Separator = right.separators[0];
            return right;
        }
    }
}
