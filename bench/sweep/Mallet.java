// Trains MALLET's LDA on the lines of FOLDER/texts: java Mallet.java TOPICS ITERATIONS THREADS FOLDER
// It follows the protocol of `external` in models.py.
import cc.mallet.topics.ParallelTopicModel;
import cc.mallet.types.*;
import java.nio.file.*;

class Mallet {
  static void mark() throws Exception {
    System.out.println("mark");
    System.in.read();
  }

  public static void main(String[] args) throws Exception {
    var lines = Files.readAllLines(Path.of(args[3], "texts"));
    ParallelTopicModel.logger.setLevel(java.util.logging.Level.OFF);
    var model = new ParallelTopicModel(Integer.parseInt(args[0]), 10, 0.01);
    model.setNumIterations(Integer.parseInt(args[1]));
    model.setNumThreads(Integer.parseInt(args[2]));
    model.setOptimizeInterval(0);
    model.setTopicDisplay(0, 0);
    model.setRandomSeed(1);
    model.printLogLikelihood = false;
    // Lets the JVM finish the background work of compiling this file.
    Thread.sleep(300);
    mark();
    var words = new Alphabet();
    var documents = new InstanceList(words, null);
    for (var line : lines) {
      var tokens = new FeatureSequence(words);
      for (var word : line.split(" ")) tokens.add(word);
      documents.add(new Instance(tokens, null, null, null));
    }
    model.addInstances(documents);
    model.estimate();
    mark();
    System.out.println("{\"objective\": " + model.modelLogLikelihood() / model.totalTokens + "}");
  }
}
